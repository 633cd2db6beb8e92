function o(n){let{buffered:e,currentTime:t}=n;return e.length===0?void 0:Math.max(0,e.end(e.length-1)-t)}function i(n){let e=o(n);e!==void 0&&e>2*.5&&(n.currentTime+=e-.5)}export{o as a,i as b};
