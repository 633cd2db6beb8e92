var e=new Map;function i(n){return e.get(n)}function o(n,t){return e.set(n,t),!0}export{i as a,o as b};
