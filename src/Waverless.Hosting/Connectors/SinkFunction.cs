using System.Buffers;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Serialization;
using Waverless.Tenancy;

namespace Waverless.Hosting.Connectors;

/// <summary>The code of the function that passes its messages to a sink. Thread-safe.</summary>
internal sealed class SinkFunction(Connector connector, IServiceProvider services)
{
    // Further messages are recorded when a later attempt finds room.
    private const int UnsentMax = 10_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // Waiting runs keep their slots, so an outage retries a few messages instead of the whole backlog.
    private static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(5);

    private readonly BackgroundHealth _health = services.GetRequiredService<BackgroundHealth>();
    private readonly IConnectorReplacement? _test = services.GetService<IConnectorReplacement>();
    private readonly Lock _gate = new();
    private readonly HashSet<string?> _unsent = [];

    private IMessageSink Sink =>
        field ??= services.GetRequiredKeyedService<IMessageSink>(connector);

    public async ValueTask<InvocationResult> RunAsync(FunctionContext context)
    {
        if (context.Events.Count == 0)
        {
            return InvocationResult.Fail(
                InvocationStatus.NotCallable,
                $"'{connector.Function}' is a sink, and accepts only messages."
            );
        }

        if (!context.Call.IsDryRun)
        {
            await context.ForEachAsync(item => SendAsync(MessageOf(item, context), context));
        }

        return InvocationResult.Completed();
    }

    private static ConnectorMessage MessageOf(FunctionEvent item, FunctionContext context)
    {
        // Event ids repeat in another store, and a receiver would drop those messages as duplicates.
        using var identity = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        identity.AppendData(Encoding.UTF8.GetBytes($"{item.Id} {item.Record.CreatedMs} "));
        identity.AppendData(item.Payload.Span);
        var message = new ConnectorMessage
        {
            Id = new Guid(identity.GetHashAndReset().AsSpan(0, 16)).ToString(),
            Payload = ScriptMarks.IdentityOf(new ReadOnlySequence<byte>(item.Payload)).First,
            IsJson = JsonSyntax.IsObjectOrArray(item.Payload.Span, int.MaxValue),
            Tenant = context.GetSenderTenant(),
            Priority = context.Priority,
            OrderingKey = item.Record.OrderingKey is { IsEmpty: false } key
                ? Encoding.UTF8.GetString(key.Span)
                : null,
            Headers = item.Headers,
            Trace =
                context.Call.Batch is null && Activity.Current is { } run
                    ? run.Context
                    : item.Record.Context.Trace.ToContext(),
        };
        return ReceivedHeaders.Resolve(message, item.Record.Context.Baggage);
    }

    private async ValueTask SendAsync(ConnectorMessage message, FunctionContext context)
    {
        if (_test is not null)
        {
            _test.OnSent(connector, message);
            return;
        }

        var ct = context.CancellationToken;
        if (
            !await new Poll(TimeProvider.System, RetryDelay) { Timeout = HoldTimeout }.UntilAsync(
                TrySendAsync,
                ct
            )
        )
        {
            throw new RetryLaterException(RetryDelay);
        }

        async ValueTask<bool> TrySendAsync()
        {
            try
            {
                await Sink.SendAsync(message, ct);
                ReportEnded(message);
                return true;
            }
            catch (SinkUnavailableException outage)
            {
                ReportUnsent(message, outage.Message);
                return false;
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                ReportEnded(message);
                _health.GiveUp(ConnectorWork.SinkMessage, connector, failure.Message);
                throw;
            }
        }
    }

    private void ReportUnsent(ConnectorMessage message, string reason)
    {
        lock (_gate)
        {
            if (!_health.HasFailed(ConnectorWork.Sink, connector))
            {
                // The remaining messages of an earlier outage were deleted, or have moved to another node.
                _unsent.Clear();
            }

            if (_unsent.Count < UnsentMax)
            {
                _unsent.Add(message.Id);
            }

            _health.Fail(ConnectorWork.Sink, connector, reason);
        }
    }

    // A success must not hide another message that is still being retried.
    private void ReportEnded(ConnectorMessage message)
    {
        lock (_gate)
        {
            if (_unsent.Remove(message.Id) && _unsent.Count == 0)
            {
                _health.Clear(ConnectorWork.Sink, connector);
            }
        }
    }
}
