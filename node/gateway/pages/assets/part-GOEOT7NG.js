import{a,b}from"./part-QMV5Y4D5.js";import"./part-PBE4OPS7.js";export{a as CALL_OPENS_EVENT,b as showCall};
