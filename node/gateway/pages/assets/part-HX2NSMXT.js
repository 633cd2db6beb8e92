var e=new Set;function n(o){e.add(o)}function t(){return[...e].some(o=>o())}export{n as a,t as b};
