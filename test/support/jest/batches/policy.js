require("../batch").loadBatch("policy");
