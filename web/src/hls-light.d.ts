// Type declarations for the light build of hls.js; the package declares only the full one.
declare module "hls.js/light" {
  export { default } from "hls.js";
}
