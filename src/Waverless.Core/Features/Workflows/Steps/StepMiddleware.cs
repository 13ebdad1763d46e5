using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Middleware;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>The middleware around one attempt of a step.</summary>
internal sealed class StepMiddleware(
    MiddlewarePipeline pipeline,
    FunctionContext owner,
    string workflowId,
    OpenStep step,
    StepScope scope,
    CancellationToken ct
) : MiddlewareRun(pipeline, owner.Call)
{
    public override IServiceProvider Services => scope.Services;

    public override CancellationToken CancellationToken => ct;

    protected override FunctionContext Owner => owner;

    /// <summary>Returns the status of an attempt whose code or commit has thrown.</summary>
    public InvocationStatus StatusOf(Exception? failure) =>
        failure switch
        {
            InvocationRefusedException refused => refused.Status,
            OperationCanceledException when Owner.Resources.DeadlineFired =>
                InvocationStatus.TimedOut,
            OperationCanceledException when ct.IsCancellationRequested =>
                InvocationStatus.Cancelled,
            _ => InvocationStatus.Failed,
        };

    /// <inheritdoc cref="StepCode"/>
    public async Task<byte[]> RunAsync()
    {
        var result = await RunPipelineAsync(
            new(this)
            {
                StepName = step.Item.Name,
                WorkflowId = workflowId,
                Attempt = step.FailedAttempts + 1,
                IsAtomic = true,
            }
        );
        if (!result.IsCompleted)
        {
            throw new InvocationRefusedException(result.Status, result.Error ?? $"{result.Status}")
            {
                Throttle = result.Throttle,
                Code = result.Code,
            };
        }

        return result.HttpStatus < 400
            ? result.Body.ToArray()
            : throw new StepFailedException(
                $"A middleware answered the step '{step.Item.Name}' with status {result.HttpStatus}."
            );
    }

    protected override async ValueTask<InvocationResult> RunCodeAsync() =>
        InvocationResult.Completed(await step.Code!(ct), WebJson.MediaType);
}
