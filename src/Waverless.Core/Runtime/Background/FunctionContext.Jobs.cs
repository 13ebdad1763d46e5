using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.Runtime;

public sealed partial class FunctionContext
{
    /// <summary>
    /// Reports the progress of a job. Frequent reports are combined, and the method does not wait for
    /// the store. Has no effect if the function does not run as a job.
    /// </summary>
    /// <param name="value">Progress from 0 to 1. Other values are clamped to this range.</param>
    /// <param name="text">
    /// Text that describes the progress, for example <c>Reading row 400</c>. The text is truncated
    /// after 1,024 characters. Null for none.
    /// </param>
    public void ReportProgress(double value, string? text = null)
    {
        _gate.Begin(Address);
        try
        {
            _host.ReportProgress(value, text);
        }
        finally
        {
            _gate.End();
        }
    }

    /// <summary>Returns the id for a new job.</summary>
    internal JobId NewJobId(string function, JobOptions options) =>
        _host is INodeHost host
            ? host.NewJobId(function, options)
            : throw new NotSupportedException("This host does not support jobs.");
}
