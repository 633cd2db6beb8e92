import"./part-PBE4OPS7.js";var e={whiteboard:"Whiteboard",groupsFollow:"Die Gruppen sehen jede Seite, die Sie zeigen.",drawOnScreen:"Auf dem geteilten Bildschirm zeichnen"};export{e as words};
