using System.Runtime;
using System.Runtime.InteropServices;

namespace Scorecard;

/// <summary>Describes the machine of the measurements.</summary>
internal static class Machine
{
    public static string Describe() =>
        $"{Environment.ProcessorCount} cores, {RuntimeInformation.OSDescription}, "
        + $"{RuntimeInformation.FrameworkDescription}, "
        + (GCSettings.IsServerGC ? "server GC" : "workstation GC");
}
