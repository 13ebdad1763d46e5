using System.Collections.Immutable;
using System.Text;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Original;

/// <summary>Host function with which guests report the progress of their job.</summary>
internal static class ProgressFunction
{
    internal const string Name = "report_progress";

    internal static ImmutableArray<HostFunction> All { get; } =
    [HostFunction.Define(OriginalFunctions.Module, Name, "iiii:", Report)];

    /// <summary>
    /// Reports the progress of a job. The arguments are the completed work, the total work, and the
    /// pointer and length of a description. The description may be empty.
    /// </summary>
    private static void Report(GuestContext guest, Span<RawValue> values)
    {
        var text = guest.Memory.Range(values[2].I32, values[3].I32, Name, "text_ptr");
        guest.Host.ReportProgress(
            (double)(uint)values[0].I32 / (uint)values[1].I32,
            text.IsEmpty ? null : Encoding.UTF8.GetString(text)
        );
    }
}
