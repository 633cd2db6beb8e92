import { catalogue, type Translate } from "../../core/words";
import { en } from "./en";

export const t: Translate<typeof en> = catalogue(en, {
  de: () => import("./de"),
  es: () => import("./es"),
  zh: () => import("./zh"),
  ar: () => import("./ar"),
});
