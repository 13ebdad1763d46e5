using Waverless.Apps;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>Gives an invocation the part of its message that a blob holds.</summary>
/// <remarks>Dispose the loader when the invocation has ended, after all its runs.</remarks>
internal sealed class InputLoader(PayloadStore payloads, PayloadBudget budget) : IDisposable
{
    private readonly PayloadBudget.Lease _lease = budget.Open();
    private KvBlobReader? _reader;

    /// <summary>Opens or loads the payload. Returns why the function cannot run, or null.</summary>
    public async ValueTask<InvocationResult?> LoadAsync(
        DeployedFunction function,
        FunctionCall call
    )
    {
        var invocation = call.Invocation;
        var record = invocation.Event!;
        var reference = record.Stored!;
        var revision = (call.Pending?.Position ?? call.Claim?.Position)?.Revision ?? 0;
        var ct = call.Cancellation;
        try
        {
            if (reference.IsAttachment || (invocation.Batch is null && ReadsStream(function)))
            {
                _reader = await payloads.OpenAsync(invocation.Home, reference, revision, ct);
                invocation.StoredInput = _reader;
                return _reader is null ? Missing() : null;
            }

            if (_lease.Grow(reference.Length) is { } refusal)
            {
                return refusal;
            }

            if (await payloads.LoadAsync(invocation.Home, record, revision, ct) is not { } whole)
            {
                return Missing();
            }

            invocation.Present(whole);
            invocation.Batch?.Present(whole);
            return null;
        }
        catch (StorageException failure)
        {
            var status = CommitFailures.StatusOf(failure);
            return InvocationResult.Fail(status, failure.Message, failure.Code);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return CallRejection.Cancelled(function.Address);
        }

        InvocationResult? Missing() =>
            InvocationResult.Fail(InvocationStatus.Failed, PayloadStore.Missing(reference));
    }

    public void Dispose()
    {
        _reader?.Dispose();
        _lease.Dispose();
    }

    private static bool ReadsStream(DeployedFunction function) =>
        function.App.Traits.Kind == InstanceKind.Managed
        && function.App.Traits.StreamReaders.Contains(function.Address.Function);
}
