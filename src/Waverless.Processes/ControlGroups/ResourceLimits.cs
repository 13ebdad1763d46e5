using Waverless.Apps;

namespace Waverless.Processes.ControlGroups;

/// <summary>Resource limits for a process together with its child processes.</summary>
/// <param name="MemoryBytes">Maximum memory in bytes. Null for no limit.</param>
/// <param name="Tasks">Maximum number of processes and threads.</param>
/// <param name="Cpus">Maximum average CPU usage, in processors. 0 for no limit.</param>
internal sealed record ResourceLimits(long? MemoryBytes, int Tasks, double Cpus = 0)
{
    /// <summary>
    /// Returns the resource limits of an app's process. The memory limit is the largest <c>limits:
    /// memory</c> of the app's functions. The default value of that setting is ignored, because it
    /// suits WebAssembly but is too low for most language runtimes.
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
