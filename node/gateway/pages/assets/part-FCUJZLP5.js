import{a as e}from"./part-OCTPFBOR.js";var r=6e4;function n(o,c){let t=URL.createObjectURL(o);e("a",{attrs:{href:t,download:c}}).click(),setTimeout(()=>URL.revokeObjectURL(t),r)}export{n as a};
