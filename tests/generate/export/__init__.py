"""The export of a cluster: `hadoctor show files`."""
