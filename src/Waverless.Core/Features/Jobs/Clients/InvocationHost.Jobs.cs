using Waverless.Jobs;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    private JobResults Jobs => run.Function.Plan.Find<JobResults>()!;

    public string NewJobId(string function, JobOptions options, ReadOnlyMemory<byte> payload) =>
        JobMessage
            .NewId(
                run.Catalog,
                Jobs.Records,
                run.Function.Address.App,
                function,
                options,
                payload,
                run.Call.PartitionKey,
                run.TenantContext
            )
            .ToString();

    public void ReportProgress(double value, string? text) =>
        Jobs.JobOf(run).ReportProgress(value, text);
}
