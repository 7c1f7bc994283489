require("../batch").loadBatch("components");
