using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting;

/// <summary>
/// Runs the function once for each share of the lines that another function has returned, when that
/// function has processed all parts of an input. Lines with the same text before their first tab are in
/// the same share.
/// </summary>
/// <remarks>
/// <para>
/// The function does not run for an empty share, unless there is only one share. A <see cref="Stream"/> or
/// <c>PipeReader</c> parameter reads a share of any size, also synchronously, within the function's timeout.
/// Other parameters take a share up to the function's limit for bodies. A line without a tab arrives without
/// a final carriage return.
/// </para>
/// <para>
/// The function's partition key is the number of the share. The rules for
/// parts in <c>SplitAttribute</c> also apply to shares, but the function cannot have an HTTP trigger. Host
/// code can call the function with an input of its own, for example in a test.
/// </para>
/// <para>
/// Only one function can gather the responses of another. The responses of the last function are the result
/// of the run, which <see cref="ISplitRuns.OpenResultAsync"/> reads.
/// </para>
/// </remarks>
/// <param name="from">Name of a function of the same app that splits or gathers.</param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class GatherAttribute(string from) : Attribute, IFunctionMark
{
    /// <summary>Name of the function whose lines are gathered.</summary>
    public string From { get; } = from;

    /// <summary>Number of shares, from 1 to 512. Default: 64.</summary>
    public int Shares { get; set; } = FunctionGather.SharesDefault;

    /// <summary>
    /// Pattern such as <c>index_{run}_{share}</c>, for the keys that store the function's responses.
    /// Default: null, which keeps the responses of the last function with its run, for 7 days.
    /// </summary>
    /// <remarks>
    /// Outputs are partitioned by their share. They are written only when the run has succeeded, each in its
    /// own commit, and replace all outputs of earlier runs with the same name. One output can have 1 GiB.
    /// </remarks>
    public string? Output { get; set; }

    /// <summary>
    /// Whether the store keeps a copy of each response that a further function gathers. Set this if the
    /// function can return other lines for the same share. Default: false.
    /// </summary>
    public bool DurableOutput { get; set; }

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (target.Nearer.Manifest.Gather is null)
        {
            target.Function.GathersFrom(From, Shares, Output, DurableOutput);
        }
    }
}
