var o={bytes:"Es demasiado largo. Caben {count} bytes como m\xE1ximo, y algunas letras ocupan varios.",characters:"Es demasiado largo. Caben {count} caracteres como m\xE1ximo."};export{o as words};
