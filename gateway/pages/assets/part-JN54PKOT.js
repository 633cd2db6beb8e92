import{k as a,l as b,m as c,n as d}from"./part-5COHWBKS.js";import"./part-PBE4OPS7.js";export{a as CAMERA_RESOLUTION,b as openBoth,c as openCamera,d as openMicrophone};
