using Waverless.Apps;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>
/// Masks the fields that a workflow, or a function that it calls, declares as sensitive. The values of
/// these fields are also masked in error messages and in other steps.
/// </summary>
internal static class WorkflowMask
{
    /// <summary>Returns the status and the steps of a workflow without sensitive values.</summary>
    public static (Workflow Workflow, List<WorkflowStep> Steps) Apply(
        AppCatalog catalog,
        Workflow workflow,
        IEnumerable<WorkflowStep> steps
    )
    {
        var own = SensitiveFields.Of(catalog.Current, workflow.Function);
        var values = new List<string>();
        var masked = steps.Select(MaskPayloads).ToList();
        var body = MaskResult(workflow.Result?.Body ?? default, own);
        var secrets = new InvocationSecrets(values);
        var result = workflow.Result is { } ended
            ? InvocationResult.Completed(secrets.Mask(body), ended.ContentType)
            : workflow.Result;
        return (
            workflow with
            {
                Error = MaskText(workflow.Error),
                Result = result,
            },
            masked.ConvertAll(step =>
                step with
                {
                    Error = MaskText(step.Error),
                    Input = secrets.Mask(step.Input),
                    Result = secrets.Mask(step.Result),
                }
            )
        );

        WorkflowStep MaskPayloads(WorkflowStep step)
        {
            var called =
                step.Kind == "call" && FunctionAddress.TryParse(step.Name, out var address)
                    ? SensitiveFields.Of(catalog.Current, address)
                    : null;
            return step with
            {
                Input = MaskInput(MaskInput(step.Input, own), called),
                Result = MaskResult(
                    MaskResult(step.Result, own),
                    SensitiveFields.Union(called, step.Head?.Sensitive ?? [])
                ),
            };
        }

        ReadOnlyMemory<byte> MaskInput(ReadOnlyMemory<byte> payload, SensitiveFields? fields)
        {
            if (fields is null)
            {
                return payload;
            }

            SensitiveInput.CollectPayload(fields, new(payload), null, values);
            return fields.Apply(new(payload), null, []).Bytes;
        }

        ReadOnlyMemory<byte> MaskResult(ReadOnlyMemory<byte> body, SensitiveFields? fields) =>
            fields?.ApplyToResponse(new(body), null, values).Bytes ?? body;

        string? MaskText(string? text) => text is null ? null : secrets.Mask(text);
    }
}
