import{b as a,c as b}from"./part-LT7EE2S3.js";import"./part-HX7LI6DD.js";import"./part-PBE4OPS7.js";export{a as blurCamera,b as hasBlurFailed};
