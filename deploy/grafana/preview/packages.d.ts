// With tsconfig.light.json, tests/grafana/run checks the preview's types without installing these packages. `run` checks against the real ones.

declare module "@grafana/data";
declare module "@grafana/ui";
declare module "playwright-core";
declare module "react-dom/client";
declare module "rxjs";
