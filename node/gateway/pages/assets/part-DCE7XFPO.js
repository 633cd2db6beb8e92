import"./part-PBE4OPS7.js";var r={whiteboard:"Pizarra",groupsFollow:"Los grupos ven cada p\xE1gina que muestras.",drawOnScreen:"Dibujar en la pantalla compartida"};export{r as words};
