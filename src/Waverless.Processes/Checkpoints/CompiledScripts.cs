using Waverless.Processes.Packages;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Compiled scripts that Python and Node.js write while an app runs. Before using a compiled script,
/// both runtimes check that it matches the source file and the runtime's version.
/// </summary>
/// <param name="root">Folder that contains the compiled scripts.</param>
/// <param name="isOne">Returns whether a file in the folder is a compiled script.</param>
/// <param name="needsEnd">Whether the scripts are written only when the process ends.</param>
internal sealed class CompiledScripts(string root, Func<string, bool> isOne, bool needsEnd)
    : IStartFiles
{
    public string Root => root;

    public bool IsWrittenOnExit => needsEnd;

    public IReadOnlyList<string> Find() =>
        Directory.Exists(root)
            ? [.. Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories).Where(isOne)]
            : [];

    public StartPlan GetRecordingPlan(StartPlan plan) => plan;

    public StartPlan GetCachedPlan(StartPlan plan) => plan;

    public Task<bool> MakeAsync(CancellationToken ct) => Task.FromResult(Find().Count > 0);

    public void Install(string folder)
    {
        foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(root, Path.GetRelativePath(folder, file));
            if (!isOne(target))
            {
                throw new InvalidDataException($"'{target}' is not a compiled script.");
            }

            AppFolder.Create(Path.GetDirectoryName(target)!);
            File.Move(file, target, overwrite: true);
        }
    }
}
