using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Scripts.Languages;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Operations;

/// <summary>Separates the errors that a script can catch from those that end its invocation.</summary>
internal sealed class OperationErrors(OperationContext context)
{
    // The run loop shortens the text of a failure.
    private const int ComparedChars = 200;

    private PlatformFailure? _latest;
    private bool _isStopping;

    /// <summary>The first failure that rules out a commit. Null if there is none.</summary>
    public InvocationRefusedException? Fatal { get; private set; }

    /// <summary>Returns the reply for a failed operation.</summary>
    /// <param name="exception">The failure.</param>
    /// <param name="isAwaited">False if the script will not receive the reply.</param>
    /// <exception cref="InvocationRefusedException">The invocation must end.</exception>
    public ScriptReply ToReply(Exception exception, bool isAwaited = true)
    {
        context.ThrowIfInterrupted();
        var failure =
            exception is GrantException
                ? new(InvocationStatus.Failed, exception.Message)
                : PlatformFailure.From(exception) ?? throw Stop(exception);
        if (!isAwaited)
        {
            throw Stop(
                StatusOf(failure),
                $"An operation that the script did not await has failed: {failure.Message}"
            );
        }

        _latest = failure;
        var code =
            (exception as GrantException)?.Code
            ?? (
                Enum.IsDefined(failure.Error)
                    ? Replies.NameOf(failure.Error)
                    : Replies.NameOf(failure.Status)
            );
        var reply = Replies.Members(json =>
        {
            json.WriteString("code", code);
            json.WriteString("message", failure.Message);
        });
        return reply with { IsError = true };
    }

    public InvocationRefusedException Stop(InvocationStatus status, string message) =>
        Fatal ??= new(status, message);

    public InvocationRefusedException Stop(Exception exception) =>
        Fatal ??= exception switch
        {
            InvocationRefusedException refused => refused,
            FatalOperationException fatal => new(fatal.Status, fatal.Message)
            {
                Throttle = fatal.Throttle,
            },
            StorageException storage => CommitFailures.ToException(storage),
            PlatformException own => new(own.Failure.Status, own.Message),
            _ => Unexpected(exception),
        };

    /// <summary>Gives a result the status of a fatal failure, or of an error that was not caught.</summary>
    public InvocationResult Apply(in InvocationResult result)
    {
        if (Fatal is { } fatal)
        {
            return fatal.Throttle?.ToResult(fatal.Message)
                ?? (
                    _isStopping
                        ? CallRejection.Stopping(context.Call.Address)
                        : InvocationResult.Fail(fatal.Status, fatal.Message, fatal.Code)
                );
        }

        if (
            result is not { Status: InvocationStatus.Failed, Error: { } text }
            || _latest is not { Message: var message } failure
            || !text.Contains(
                message[..Math.Min(message.Length, ComparedChars)],
                StringComparison.Ordinal
            )
        )
        {
            return result;
        }

        return failure.Throttle?.ToResult(text)
            ?? InvalidCursor.ToResult(context.Call.Trigger, failure.IsOfCursor ? message : null)
            ?? result with
            {
                Status = StatusOf(failure),
            };
    }

    private static InvocationStatus StatusOf(PlatformFailure failure) =>
        failure.IsOfDependency || failure.Status == InvocationStatus.TimedOut
            ? InvocationStatus.Failed
            : failure.Status;

    private InvocationRefusedException Unexpected(Exception exception)
    {
        var (call, functions) = (context.Call, context.App.Catalog.Functions);
        if (exception is ObjectDisposedException && functions.AreServicesDisposed())
        {
            _isStopping = true;
            return new(InvocationStatus.Unavailable, CallRejection.Stopping(call.Address).Error!);
        }

        functions.Log.FunctionThrew(exception, call.Address, call.Id);
        return new(
            InvocationStatus.Failed,
            "An operation of the script failed in the host. See the host's log."
        );
    }
}

/// <summary>Ends an invocation, even with a status after which a script could otherwise continue.</summary>
internal sealed class FatalOperationException(InvocationStatus status, string message)
    : Exception(message)
{
    public InvocationStatus Status => status;

    public Throttle? Throttle { get; init; }
}
