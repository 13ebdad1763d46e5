using Waverless.Apps;
using Waverless.Jobs;

namespace Waverless.Hosting.Views;

/// <summary>Masks the sensitive fields in the result of a job.</summary>
internal static class JobMask
{
    public static Job Apply(CatalogSnapshot catalog, Job job)
    {
        if (job.Result is not { } result)
        {
            return job;
        }

        var fields = SensitiveFields.Union(
            SensitiveFields.Of(catalog, job.Function),
            result.Head?.Sensitive ?? []
        );
        var body = fields?.ApplyToResponse(new(result.Body), result.ContentType, [], int.MaxValue);
        return job with { Result = result with { Body = body?.Shown ?? result.Body } };
    }
}
