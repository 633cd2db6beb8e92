import{b as a,c as b}from"./part-OHMME5KB.js";import"./part-SFFV7R2P.js";import"./part-PBE4OPS7.js";export{a as blurCamera,b as hasBlurFailed};
