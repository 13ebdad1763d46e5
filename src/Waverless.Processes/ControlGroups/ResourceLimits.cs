using Waverless.Apps;

namespace Waverless.Processes.ControlGroups;

/// <summary>Resource limits for a process together with its child processes.</summary>
/// <param name="MemoryBytes">Maximum memory in bytes. Null for no limit.</param>
/// <param name="Tasks">Maximum number of processes and threads.</param>
/// <param name="Cpus">Maximum average CPU usage, in processors. 0 for no limit.</param>
internal sealed record ResourceLimits(long? MemoryBytes, int Tasks, double Cpus = 0)
{
    /// <summary>
    /// Returns the limits of an app. The memory limit is the largest <c>limits: memory</c> of its
    /// functions, because they share a process. Functions with the default memory limit are ignored,
    /// because that limit is meant for WebAssembly and too low for the runtimes of most languages.
    /// </summary>
    public static ResourceLimits Of(AppManifest manifest, ProcessOptions options)
    {
        var declared = manifest
            .Functions.Select(function => function.Limits.Memory)
            .Where(memory => memory != FunctionLimits.MemoryDefault)
            .ToList();
        return new(declared.Count == 0 ? null : declared.Max(), options.TasksMax, options.CpusMax);
    }
}
