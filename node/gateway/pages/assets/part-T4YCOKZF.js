import{e as l,h as r}from"./part-HX7LI6DD.js";var e=l("call.blur")==="on";function t(){return e}function a(o){e=o,r("call.blur",o?"on":"off")}export{t as a,a as b};
