require("../batch").loadBatch("config");
