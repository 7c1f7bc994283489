require("../batch").loadBatch("model");
