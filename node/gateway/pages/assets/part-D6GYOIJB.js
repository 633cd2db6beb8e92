import{e as l,f as r}from"./part-SFFV7R2P.js";var e=l("call.blur")==="on";function t(){return e}function a(o){e=o,r("call.blur",o?"on":"off")}export{t as a,a as b};
