#!/usr/bin/env python3
"""A real WordPress for tests: Debian's, with a database of its own and PHP's built-in server.

    tests/apps/wordpress.py FOLDER

FOLDER is for the site and its database. When all runs, the program prints "listening on 127.0.0.1:PORT". SIGTERM ends it. The site
has the address that its visitors ask for. Its author is "ann" with the password "secret of ann".
"""

import pathlib
import subprocess
import sys
import urllib.parse
import urllib.request

from servers import Servers, copy

CONFIG = """<?php
define('DB_NAME', 'wordpress'); define('DB_USER', 'root'); define('DB_PASSWORD', ''); define('DB_HOST', 'localhost:SOCKET');
define('DB_CHARSET', 'utf8mb4'); define('DB_COLLATE', '');
define('WP_HOME', 'http://' . $_SERVER['HTTP_HOST']); define('WP_SITEURL', WP_HOME);
foreach (['AUTH', 'SECURE_AUTH', 'LOGGED_IN', 'NONCE'] as $name) {
  define($name . '_KEY', 'key of a test ' . $name); define($name . '_SALT', 'salt of a test ' . $name);
}
define('WP_HTTP_BLOCK_EXTERNAL', true); define('WP_ACCESSIBLE_HOSTS', '127.0.0.1');
define('DISABLE_WP_CRON', true); define('AUTOMATIC_UPDATER_DISABLED', true);
$table_prefix = 'wp_';
if (!defined('ABSPATH')) define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
"""

# What purge plugins do when something is published or commented: a PURGE for each page that shows it, or for all.
PLUGIN = """<?php
add_filter('pre_option_permalink_structure', fn() => '/%postname%/');
add_filter('pre_wp_mail', '__return_true');
add_filter('wp_is_comment_flood', '__return_false', 99);  // a week takes seconds here
function purge($url, $method = 'default') {
  wp_remote_request($url, ['method' => 'PURGE', 'blocking' => true, 'headers' => ['X-Purge-Method' => $method]]);
}
add_action('transition_post_status', function ($new, $old, $post) {
  if ($new === 'publish' || $old === 'publish') purge(home_url('/.*'), 'regex');
}, 10, 3);
add_action('wp_set_comment_status', function ($id) { purge(get_permalink(get_comment($id)->comment_post_ID)); });
add_action('comment_post', function ($id, $approved) {
  if ($approved === 1) purge(get_permalink(get_comment($id)->comment_post_ID));
}, 10, 2);
"""


def start_database(servers: Servers, folder: pathlib.Path) -> None:
    own = ["--no-defaults", f"--datadir={folder}/db", "--user=root"]
    subprocess.run(["mariadb-install-db", *own, "--auth-root-authentication-method=normal", "--skip-test-db"], check=True,
                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    servers.start(["/usr/sbin/mariadbd", *own, "--skip-networking", f"--socket={folder}/db.socket", f"--pid-file={folder}/db.pid",
                   "--innodb-flush-log-at-trx-commit=0", "--innodb-buffer-pool-size=32M"], "ready for connections")
    subprocess.run(["mariadb", "--no-defaults", f"--socket={folder}/db.socket", "-u", "root", "-e", "CREATE DATABASE wordpress"],
                   check=True)


def install(port: int) -> None:
    fields = {"weblog_title": "A week", "user_name": "ann", "admin_password": "secret of ann", "admin_password2": "secret of ann",
              "pw_weak": "on", "admin_email": "ann@example.test", "blog_public": "1", "Submit": "Install"}
    page = urllib.request.urlopen(f"http://127.0.0.1:{port}/wp-admin/install.php?step=2",
                                  urllib.parse.urlencode(fields).encode(), timeout=120).read().decode()
    if "Success" not in page:
        sys.exit("WordPress was not installed: " + page[:2000])


def main() -> None:
    folder = pathlib.Path(sys.argv[1]).resolve()
    site = folder / "site"
    site.mkdir(parents=True)
    copy("usr/share/wordpress", site)
    copy("var/lib/wordpress/wp-content", site / "wp-content")
    (site / "wp-config.php").unlink(missing_ok=True)
    (site / "wp-config.php").write_text(CONFIG.replace("SOCKET", f"{folder}/db.socket"))
    (site / "wp-content/mu-plugins").mkdir(exist_ok=True)
    (site / "wp-content/mu-plugins/purge.php").write_text(PLUGIN)
    with Servers(folder) as servers:
        start_database(servers, folder)
        port = servers.start_php(site)
        install(port)
        servers.run(port)


if __name__ == "__main__":
    main()
