using Waverless.Processes.Packages;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Class archive of a jar (AppCDS), which makes later JVM starts faster. The first process writes a
/// list of the classes that it loads. A separate JVM, which runs no code of the app, then creates
/// the archive from the list. Later processes map the archive into memory instead of reading the
/// jar. A JVM ignores an archive that does not match its version.
/// </summary>
/// <param name="plan">Command that starts the app. It ends with <c>-jar</c> and the jar.</param>
/// <param name="folder">Folder for the archive.</param>
internal sealed class ClassArchive(StartPlan plan, StartFolder folder) : IStartFiles
{
    /// <summary>
    /// Compatibility key that is stored with the archive. The key is constant, because the JVM itself
    /// checks whether an archive matches the JVM's version.
    /// </summary>
    private const string Use = "classes";

    private static readonly TimeSpan _longest = TimeSpan.FromMinutes(5);
    private static readonly string? _nice = SystemProgram.Find("nice");

    // Creating an archive needs about one second of processor time and 200 MB of memory, so only one
    // archive is created at a time.
    private static readonly SemaphoreSlim _turn = new(1);

    private readonly string _path = Path.Combine(folder.Classes, "app.jsa");

    public string Root => folder.Classes;

    public bool NeedsEnd => false;

    public IReadOnlyList<string> Find() =>
        Seal.Holds(folder.Classes, Use, isThorough: true)
            ? [.. Directory.EnumerateFiles(folder.Classes)]
            : [];

    public StartPlan Learning(StartPlan start) => With(start, $"-XX:DumpLoadedClassList={List}");

    /// <summary>
    /// Adds the options that use the archive. The JVM's messages about the archive are disabled,
    /// because they do not belong in the app's log.
    /// </summary>
    public StartPlan Using(StartPlan start) =>
        With(start, $"-XX:SharedArchiveFile={_path}", "-Xlog:cds=off", "-Xlog:cds+dynamic=off");

    public async Task<bool> MakeAsync(CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        try
        {
            AppFolder.Remove(folder.Classes);
            AppFolder.Create(folder.Classes);
            await CutListAsync(ct);
            var result = await ToolRunner.RunAsync(Dump(), _longest, ct);
            File.Delete(List);
            if (result.Code != 0 || !File.Exists(Unfinished))
            {
                return false;
            }

            File.Move(Unfinished, _path);
            Seal.Write(folder.Classes, Use);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Take(string fetched)
    {
        if (!Seal.Holds(fetched, Use, isThorough: false))
        {
            throw new InvalidDataException("The files are not a class archive.");
        }

        AppFolder.Remove(folder.Classes);
        Directory.Move(fetched, folder.Classes);
    }

    private string List => Path.Combine(folder.Path, "loaded-classes");

    private string Unfinished => $"{_path}.new";

    private static StartPlan With(StartPlan start, params string[] options) =>
        start with
        {
            Arguments = [.. options, .. start.Arguments],
        };

    /// <summary>
    /// Removes an incomplete last line from the list of loaded classes. The JVM may still be writing
    /// that line.
    /// </summary>
    private async Task CutListAsync(CancellationToken ct)
    {
        var listed = await File.ReadAllTextAsync(List, ct);
        File.Delete(List);
        await File.WriteAllTextAsync(List, listed[..(listed.LastIndexOf('\n') + 1)], ct);
    }

    private StartPlan Dump()
    {
        string[] arguments =
        [
            .. plan.Arguments.SkipLast(2),
            "-Xshare:dump",
            $"-XX:SharedClassListFile={List}",
            $"-XX:SharedArchiveFile={Unfinished}",
            "-cp",
            plan.Arguments[^1],
        ];
        return _nice is null
            ? plan with
            {
                Arguments = arguments,
            }
            : plan with
            {
                Program = _nice,
                Arguments = ["-n", "10", plan.Program, .. arguments],
            };
    }
}
