description: Palisade's policies
runtime:
  name: nodejs
  options:
    typescript: false
