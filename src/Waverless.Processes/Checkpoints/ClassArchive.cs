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
    private const string CompatibilityKey = "classes";

    private static readonly TimeSpan _dumpTimeout = TimeSpan.FromMinutes(5);
    private static readonly string? _nice = SystemProgram.Find("nice");

    // Creating an archive needs about one second of processor time and 200 MB of memory, so only one
    // archive is created at a time.
    private static readonly SemaphoreSlim _semaphore = new(1);

    private readonly string _path = Path.Combine(folder.Classes, "app.jsa");

    public string Root => folder.Classes;

    public bool IsWrittenOnExit => false;

    public IReadOnlyList<string> Find() =>
        Seal.IsValid(folder.Classes, CompatibilityKey, isThorough: true)
            ? [.. Directory.EnumerateFiles(folder.Classes)]
            : [];

    public StartPlan GetRecordingPlan(StartPlan start) =>
        With(start, $"-XX:DumpLoadedClassList={ClassListPath}");

    /// <summary>
    /// Adds the options that use the archive. The JVM's messages about the archive are disabled,
    /// because they do not belong in the app's log.
    /// </summary>
    public StartPlan GetCachedPlan(StartPlan start) =>
        With(start, $"-XX:SharedArchiveFile={_path}", "-Xlog:cds=off", "-Xlog:cds+dynamic=off");

    public async Task<bool> MakeAsync(CancellationToken ct)
    {
        await _semaphore.WaitAsync(ct);
        try
        {
            AppFolder.Remove(folder.Classes);
            AppFolder.Create(folder.Classes);
            await CutListAsync(ct);
            var result = await ToolRunner.RunAsync(CreateDumpPlan(), _dumpTimeout, ct);
            File.Delete(ClassListPath);
            if (result.Code != 0 || !File.Exists(TemporaryPath))
            {
                return false;
            }

            File.Move(TemporaryPath, _path);
            Seal.Write(folder.Classes, CompatibilityKey);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            _semaphore.Release();
        }
    }

    public void Install(string fetched)
    {
        if (!Seal.IsValid(fetched, CompatibilityKey, isThorough: false))
        {
            throw new InvalidDataException("The files are not a class archive.");
        }

        AppFolder.Remove(folder.Classes);
        Directory.Move(fetched, folder.Classes);
    }

    private string ClassListPath => Path.Combine(folder.Path, "loaded-classes");

    private string TemporaryPath => $"{_path}.new";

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
        var listed = await File.ReadAllTextAsync(ClassListPath, ct);
        File.Delete(ClassListPath);
        await File.WriteAllTextAsync(ClassListPath, listed[..(listed.LastIndexOf('\n') + 1)], ct);
    }

    private StartPlan CreateDumpPlan()
    {
        string[] arguments =
        [
            .. plan.Arguments.SkipLast(2),
            "-Xshare:dump",
            $"-XX:SharedClassListFile={ClassListPath}",
            $"-XX:SharedArchiveFile={TemporaryPath}",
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
