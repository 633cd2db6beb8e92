import{a,b,c}from"./part-MHHV3SCN.js";import"./part-HX7LI6DD.js";import"./part-PBE4OPS7.js";export{a as checkBytes,b as limitBytes,c as limitCharacters};
