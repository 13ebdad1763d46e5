using System.Runtime.InteropServices;

namespace Waverless.Experiments.Results;

/// <summary>The machine on which a load test ran.</summary>
/// <param name="Processors">Number of processors available to the tool.</param>
/// <param name="Cpu">Model name of the processor. Null if unknown.</param>
/// <param name="MemoryBytes">Memory available to the tool.</param>
/// <param name="Os">Name and version of the operating system.</param>
/// <param name="Runtime">Name and version of the .NET runtime.</param>
internal sealed record MachineFacts(
    int Processors,
    string? Cpu,
    long MemoryBytes,
    string Os,
    string Runtime
)
{
    private const string ProcessorFile = "/proc/cpuinfo";

    public static MachineFacts Read() =>
        new(
            Environment.ProcessorCount,
            CpuName(),
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
            RuntimeInformation.OSDescription,
            RuntimeInformation.FrameworkDescription
        );

    private static string? CpuName() =>
        File.Exists(ProcessorFile)
            ? File.ReadLines(ProcessorFile)
                .FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))
                ?.Split(':', 2)[1]
                .Trim()
            : null;
}
