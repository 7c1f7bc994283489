require("../batch").loadBatch("operations");
