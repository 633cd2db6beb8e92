function n(r,t){try{return new URL(r,t),!0}catch{return!1}}export{n as a};
