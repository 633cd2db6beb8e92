import{a,b,c}from"./part-5OMGTXLG.js";import"./part-SFFV7R2P.js";import"./part-PBE4OPS7.js";export{a as checkBytes,b as limitBytes,c as limitCharacters};
