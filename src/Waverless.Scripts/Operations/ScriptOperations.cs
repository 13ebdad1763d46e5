using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Scripts.Grants;
using Waverless.Scripts.Languages;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Operations;

/// <summary>The host of one call of a script. Not thread-safe.</summary>
/// <remarks>
/// Operations only queue during a step, and run in <see cref="WaitAsync"/>. Every call must end with
/// <see cref="EndAsync"/>.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "EndAsync releases the parts.")]
[SuppressMessage("Design", "CA1068", Justification = "Only batches pass the last argument.")]
internal sealed class ScriptOperations(
    ScriptEnvironment app,
    Invocation call,
    IInvocationHost host,
    CancellationToken ct,
    FunctionEvent? current = null
) : IScriptHost
{
    private readonly OperationContext _context = new(app, call, host, current, ct);
    private OperationErrors? _errors;
    private OperationQueue? _queue;
    private FetchOperations? _requests;
    private GrantCalls? _grants;
    private ScriptResponse? _response;
    private long _lines;

    public bool HoldsOthersBack => host is INodeHost { HoldsOthersBack: true };

    /// <summary>Whether a reply will follow.</summary>
    public bool HasPending => _queue?.HasPending == true;

    /// <summary>Like <see cref="HasPending"/>, but ignores sleeps that are not due.</summary>
    public bool HasPendingWork => _queue?.HasPendingWork == true;

    /// <summary>Bytes that the node holds until the commit, also for earlier events of a batch.</summary>
    public long KeptBytes
    {
        get => _context.KeptBytes;
        init => _context.Keep(value);
    }

    /// <summary>Bytes of the values that were read and written.</summary>
    public long StoreBytes { get; private set; }

    /// <summary>Bytes of the bodies of outbound requests and their responses.</summary>
    public long HttpBytes { get; private set; }

    /// <summary>Bytes of the payloads and results of grants, calls and messages.</summary>
    public long CallBytes { get; private set; }

    public long LogBytes { get; private set; }

    private OperationErrors Errors => _errors ??= new(_context);

    /// <exception cref="InvocationRefusedException">The call is part of an endless loop.</exception>
    public void CheckChain()
    {
        if (_context.Call.IsEventTriggered || _context.Call.Context.FollowsEvent)
        {
            _context.Loops.CountHop();
        }
    }

    public void Begin(
        int id,
        ReadOnlySpan<byte> operation,
        ReadOnlySpan<byte> json,
        ReadOnlySpan<byte> body
    )
    {
        var name = GuestArguments.Excerpt(operation);
        var kind = Operation.KindOf(name) ?? throw Errors.Stop(Unknown(name));
        (_queue ??= new(_context, Errors, StartAsync, Record)).Begin(id, kind, json, body);
    }

    public ScriptReply Ask(
        ReadOnlySpan<byte> operation,
        ReadOnlySpan<byte> json,
        ReadOnlySpan<byte> body
    )
    {
        try
        {
            return GuestArguments.Excerpt(operation) switch
            {
                "invocation" => ScriptFacts.Invocation(_context),
                "request" => ScriptFacts.Request(_context),
                "request.body" => ScriptFacts.RequestBody(_context),
                "grants" => _context.App.Grants.Reply,
                "config" => ScriptFacts.Config(_context, json),
                "secret" => ScriptFacts.Secret(_context, json),
                "response" => (_response ??= new(_context.Boundary)).Change(json),
                "progress" => WorkOperations.ReportProgress(_context, json),
                "output" => WorkOperations.AppendOutput(_context, json),
                "cancel" => Cancel(json),
                var name => throw Unknown(name),
            };
        }
        catch (Exception failure)
        {
            return Errors.ToReply(failure);
        }
    }

    public void Log(LogLevel level, ReadOnlySpan<byte> text)
    {
        LogBytes += text.Length;
        if (++_lines <= OperationLimits.LogLinesMax + 1)
        {
            _context.Host.Log(
                level is >= LogLevel.Trace and < LogLevel.None ? level : LogLevel.Information,
                _lines <= OperationLimits.LogLinesMax
                    ? GuestArguments.Excerpt(text)
                    : $"The script has logged {OperationLimits.LogLinesMax} lines. Further lines are dropped."
            );
        }
    }

    /// <summary>Runs operations until a reply is ready. Must be called outside the sandbox.</summary>
    /// <exception cref="InvocationRefusedException">The invocation must end.</exception>
    public ValueTask WaitAsync() =>
        _errors?.Fatal is { } fatal
            ? ValueTask.FromException(fatal)
            : _queue?.WaitAsync() ?? default;

    public bool TryTakeReply(out int id, out ScriptReply reply)
    {
        var operation = _queue?.TakeReply();
        id = operation?.Id ?? 0;
        reply = operation?.Reply ?? default;
        return operation is not null;
    }

    /// <summary>Finishes or aborts the remaining operations, and returns the invocation's result.</summary>
    public async ValueTask<InvocationResult> EndAsync(InvocationResult result)
    {
        if (_queue is not null)
        {
            try
            {
                await (result.IsCompleted && Errors.Fatal is null ? _queue.DrainAsync() : default);
            }
            catch (InvocationRefusedException refused)
            {
                Errors.Stop(refused);
            }

            await _queue.AbortAsync();
            _queue.Clear();
            _requests?.Dispose();
            await (_grants?.EndAsync() ?? default);
            _context.Dispose();
        }

        result = _errors?.Apply(result) ?? result;
        return result.IsCompleted && _response is not null ? _response.Apply(result) : result;
    }

    private static PlatformException Unknown(string name) =>
        PlatformException.InvalidArgument($"The host has no operation '{name}'.");

    private ScriptReply Cancel(ReadOnlySpan<byte> json)
    {
        _queue?.Cancel((int)new OperationOptions(json, "id").Number("id"));
        return Replies.Null;
    }

    private Task<ScriptReply> StartAsync(Operation operation) =>
        operation.Kind switch
        {
            OperationKind.Get => StoreOperations.GetAsync(_context, operation),
            OperationKind.Set => StoreOperations.SetAsync(_context, operation),
            OperationKind.Delete => StoreOperations.DeleteAsync(_context, operation),
            OperationKind.List => StoreOperations.ListAsync(_context, operation),
            OperationKind.Send or OperationKind.Job => WorkOperations.SendAsync(
                _context,
                operation
            ),
            OperationKind.Call => WorkOperations.CallAsync(_context, operation),
            OperationKind.SetTimer => WorkOperations.SetTimerAsync(_context, operation),
            OperationKind.DeleteTimer => WorkOperations.DeleteTimerAsync(_context, operation),
            OperationKind.Grant => (_grants ??= new(_context)).StartAsync(operation),
            OperationKind.Fetch => (_requests ??= new(_context)).StartAsync(operation),
            _ => throw new UnreachableException(),
        };

    private void Record(Operation operation)
    {
        var bytes = operation.Body.Length + operation.Reply.Body.Length;
        if (operation.Kind == OperationKind.Fetch)
        {
            // Includes the received part of a response that has failed.
            HttpBytes += operation.ReservedBytes - operation.Json.Length;
        }
        else if (operation.Kind is OperationKind.Get or OperationKind.Set or OperationKind.List)
        {
            StoreBytes += bytes;
        }
        else
        {
            CallBytes += bytes;
        }
    }
}
