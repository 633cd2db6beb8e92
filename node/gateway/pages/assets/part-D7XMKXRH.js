import{a}from"./part-3ERULGU7.js";import"./part-PBE4OPS7.js";export default a();
