var n=new Set;function d(e){if(n.has(e))return;n.add(e);let t=document.createElement("style");t.textContent=e,document.head.append(t)}export{d as a};
