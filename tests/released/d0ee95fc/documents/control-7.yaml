certificate_life: 1d
data: folder
join_token_life: 1d
listen: 127.0.0.1:7400
