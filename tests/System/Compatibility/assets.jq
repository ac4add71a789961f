# Queries on project.assets.json, which NuGet writes when it restores a project.

def id: .project.restore.projectName;

# The resolved packages and projects, by their id.
def resolved: [.targets[]][0] | with_entries(.key |= split("/")[0]);

# The packages that the project's own package depends on. References with PrivateAssets="all" are not among them.
def dependencies:
  .libraries as $libraries
  | (.project.frameworks[].dependencies // {} | to_entries[] | select(.value.suppressParent != "All") | .key),
    (.project.restore.frameworks[].projectReferences[] | select(.privateAssets != "all") | (.projectPath | split("/")[-1]) as $file
      | $libraries | to_entries[] | select(.value.msbuildProject // "" | endswith("/" + $file)) | .key | split("/")[0]);

# An app gets a dependency of a dependency too.
def all_dependencies: resolved as $resolved | [dependencies | recurse($resolved[.].dependencies // {} | keys[])] | unique[];

# The assemblies from packages that the project is compiled with.
def assemblies:
  (.packageFolders | keys_unsorted[0]) as $folder | .libraries as $libraries
  | [.targets[]][0] | to_entries[] | select(.value.type == "package") | $libraries[.key].path as $path
  | .value.compile // {} | keys[] | select(endswith(".dll")) | "\($folder)/\($path)/\(.)";
