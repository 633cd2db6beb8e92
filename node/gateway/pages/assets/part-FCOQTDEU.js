var e=new Set;function n(o){e.add(o)}export{n as a};
