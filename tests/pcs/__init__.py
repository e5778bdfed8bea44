"""The real pcs, as an oracle for what hadoctor reads and writes in its notation."""
