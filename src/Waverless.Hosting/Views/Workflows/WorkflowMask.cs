using System.Buffers;
using Waverless.Apps;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>
/// Masks the fields that a workflow, or a function that it calls, declares as sensitive. The values of
/// these fields are also masked in error messages.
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
        var own = FieldsOf(catalog, workflow.Function);
        var values = new List<string>();
        var masked = steps.Select(MaskPayloads).ToList();
        var result = workflow.Result is { } ended
            ? InvocationResult.Completed(Mask(ended.Body, own), ended.ContentType)
            : workflow.Result;
        var secrets = new InvocationSecrets(values);
        return (
            workflow with
            {
                Error = MaskText(workflow.Error),
                Result = result,
            },
            masked.ConvertAll(step => step with { Error = MaskText(step.Error) })
        );

        WorkflowStep MaskPayloads(WorkflowStep step)
        {
            var called =
                step.Kind == "call" && FunctionAddress.TryParse(step.Name, out var address)
                    ? FieldsOf(catalog, address)
                    : null;
            return step with
            {
                Input = Mask(Mask(step.Input, own), called),
                Result = Mask(Mask(step.Result, own), called),
            };
        }

        ReadOnlyMemory<byte> Mask(ReadOnlyMemory<byte> payload, SensitiveFields? fields) =>
            fields?.Apply(new ReadOnlySequence<byte>(payload), contentType: null, values).Bytes
            ?? payload;

        string? MaskText(string? text) => text is null ? null : secrets.Mask(text);
    }

    /// <summary>Returns the sensitive fields of a function. Null if it has none.</summary>
    public static SensitiveFields? FieldsOf(AppCatalog catalog, FunctionAddress function) =>
        catalog.Current.TryFind(function.App, function.Function, out var found)
            ? found.Sensitive
            : null;
}
