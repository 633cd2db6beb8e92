import{a}from"./part-UJN3J3AO.js";import"./part-PBE4OPS7.js";export{a as keepAwake};
