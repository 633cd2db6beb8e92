function i(n){let{buffered:e,currentTime:t}=n;return e.length===0?void 0:Math.max(0,e.end(e.length-1)-t)}function o(n){let e=i(n);e!==void 0&&e>2*.5&&(n.currentTime+=e-.5)}export{i as a,o as b};
