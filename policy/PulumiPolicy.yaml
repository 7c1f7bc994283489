description: Palisade's pre-production checklist as CrossGuard policies
runtime:
  name: nodejs
  options:
    # index.js loads the sources. Pulumi's compiler would check their types at every preview, in most of a gigabyte.
    typescript: false
