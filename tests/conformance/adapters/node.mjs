// The TypeScript client in Node, with its store in a folder.

import { AdapterProcess } from "../adapter-process.mjs";
import { bundle, bundlePath } from "./typescript/bundle.mjs";

export const prepare = () => bundle("node");

export const start = (context) => new AdapterProcess(process.execPath, [bundlePath("node")], context);
