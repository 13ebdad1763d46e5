using System.Globalization;
using Waverless.Concurrency;

namespace Waverless.Processes.ControlGroups;

/// <summary>
/// Control group (cgroup) for one process and its child processes. The node creates the group
/// before the process starts and removes it after the process has ended. The process adds itself to
/// the group. Thread-safe.
/// </summary>
internal sealed class ControlGroup
{
    private const int Period = 100_000;

    private ControlGroup(string path) => Path = path;

    /// <summary>Folder of the control group.</summary>
    public string Path { get; }

    /// <summary>
    /// Creates a control group. Limits that the parent group does not support are ignored.
    /// </summary>
    /// <exception cref="IOException">The system does not allow another control group.</exception>
    /// <exception cref="UnauthorizedAccessException">
    /// The node may not create control groups.
    /// </exception>
    public static ControlGroup Create(string path, ResourceLimits bounds)
    {
        Directory.CreateDirectory(path);
        var group = new ControlGroup(path);
        group.Set("pids.max", bounds.Tasks);
        if (bounds.Cpus > 0)
        {
            // Microseconds of processor time per period of 100 ms.
            group.Set(
                "cpu.max",
                FormattableString.Invariant($"{bounds.Cpus * Period:F0} {Period}")
            );
        }

        if (bounds.MemoryBytes is { } memory)
        {
            group.Set("memory.max", memory);
            // Without this limit, memory above the maximum would be swapped to disk, which slows
            // down the whole machine.
            group.Set("memory.swap.max", 0);
            // Kills all processes of the group together, because the app would not work with only
            // some of them.
            group.Set("memory.oom.group", 1);
        }

        return group;
    }

    /// <summary>
    /// Returns a message that names each limit that the process has reached. Empty if no limit was
    /// reached.
    /// </summary>
    public string DescribeLimitsHit() =>
        (HasCounted("memory.events", "oom_kill") ? " The process exceeded 'limits: memory'." : "")
        + (HasCounted("pids.events", "max") ? " The process reached 'TasksMax'." : "");

    /// <summary>
    /// Kills all processes in the group, even those that have left their session, and removes the
    /// group.
    /// </summary>
    public async Task RemoveAsync()
    {
        try
        {
            Set("cgroup.kill", 1);
            // Retry, because a killed process remains in the group for a short time.
            await new Poll(TimeProvider.System, TimeSpan.FromMilliseconds(20))
            {
                AttemptsMax = 101,
            }.UntilAsync(() => TryRemove(Path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Ignore the error. The empty group remains until a later run of the node removes it.
        }
    }

    /// <summary>
    /// Removes a control group. Returns false if the group still contains processes.
    /// </summary>
    public static bool TryRemove(string path)
    {
        try
        {
            // The kernel removes the files in the folder together with the group.
            Directory.Delete(path, recursive: false);
            return true;
        }
        catch (DirectoryNotFoundException)
        {
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private bool HasCounted(string file, string what)
    {
        try
        {
            return File.ReadLines(System.IO.Path.Combine(Path, file))
                .Any(line =>
                    line.StartsWith(what + ' ', StringComparison.Ordinal)
                    && !line.EndsWith(" 0", StringComparison.Ordinal)
                );
        }
        catch (IOException)
        {
            // The system does not support this limit.
            return false;
        }
    }

    private void Set(string name, long value) =>
        Set(name, value.ToString(CultureInfo.InvariantCulture));

    private void Set(string name, string value)
    {
        var file = System.IO.Path.Combine(Path, name);
        if (File.Exists(file))
        {
            File.WriteAllText(file, value);
        }
    }
}
