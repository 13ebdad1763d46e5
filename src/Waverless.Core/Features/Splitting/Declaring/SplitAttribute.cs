using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting;

/// <summary>
/// Runs the function once for each part of a large input, on all workers. The function takes the part as
/// text, bytes or a stream, and returns lines for a function with <see cref="GatherAttribute"/>.
/// </summary>
/// <remarks>
/// An input comes from <see cref="ISplitRuns.StartAsync"/>, from the function's HTTP trigger, or from a
/// write to <see cref="Key"/>. Parts end where a record ends. By default, records are lines.
/// </remarks>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class SplitAttribute : Attribute, IFunctionMark
{
    /// <summary>Size of a part in bytes, up to 8 MiB. Default: 1 MiB.</summary>
    public int Size { get; set; } = FunctionSplit.SizeDefault;

    /// <summary>Text that ends a record, up to 16 bytes. Default: null, for a line feed.</summary>
    public string? Delimiter { get; set; }

    /// <summary>Size of each record in bytes, in place of a delimiter. Default: 0, for none.</summary>
    public int RecordSize { get; set; }

    /// <summary>Maximum size of one input in bytes. Default: 64 GiB.</summary>
    public long InputMax { get; set; } = FunctionSplit.InputMaxDefault;

    /// <summary>
    /// Pattern such as <c>text_{run}</c>. A write to such a key starts a run for its value, which can be a
    /// blob. The placeholder names the run. Default: null.
    /// </summary>
    public string? Key { get; set; }

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (target.Nearer.Manifest.Split is null)
        {
            target.Function.SplitsInput(Size, Delimiter, RecordSize, InputMax, Key);
        }
    }
}
