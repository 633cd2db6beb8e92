import{a,b,c,d}from"./part-KRFHROWD.js";import"./part-DDHSA4IX.js";import"./part-PBE4OPS7.js";export{a as CAMERA_RESOLUTION,b as openBoth,c as openCamera,d as openMicrophone};
