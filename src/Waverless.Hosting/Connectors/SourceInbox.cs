using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Hosting.Logs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Nodes;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Tenancy;

namespace Waverless.Hosting.Connectors;

/// <summary>Stores the messages of a source as messages to its function. Thread-safe.</summary>
public sealed class SourceInbox
{
    // Leaves room for the headers of the messages in a commit of the default size.
    private const int CommitBytesMax = 1024 * 1024;
    private const int CommitMessagesMax = 250;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly Connector _source;
    private readonly Node _node;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly ErasedTenants _erased;
    private string? _lastFailure;
    private string? _problem;

    internal SourceInbox(Connector source, IServiceProvider services)
    {
        (_source, _node) = (source, services.GetRequiredService<Node>());
        _services = services;
        _logger = services.GetRequiredService<NodeLoggers>().CreateLogger("Waverless.Connectors");
        _erased = new(_source, _node, _logger);
        Health = new(_node.Health, _source, TimeProvider.System);
    }

    /// <summary>Whether the host has called <c>UseTenants</c>, so that messages can have a tenant.</summary>
    public bool HasTenants => _node.Commits.Contexts.Tenants is not null;

    /// <summary>Returns the contract of the JSON object that the function's parameter receives.</summary>
    /// <param name="payload">A body, whose naming policy applies. Empty for the declared policy.</param>
    /// <returns>Null for other parameters, such as text or bytes, and for other runtimes than .NET.</returns>
    public JsonTypeInfo? FindPayloadType(ReadOnlySpan<byte> payload = default) =>
        _services.GetRequiredService<AppSources>().FindBound(_source.Function, _services)
            is { } function
        && function.Endpoint.Parameters.FirstOrDefault(one => one.IsJson) is { } body
        && SensitiveContract.Find(function.Json?.Invoke(), body.Type)
            is { Kind: JsonTypeInfoKind.Object } type
            ? JsonCodec.Of(type).ContractFor(payload)
            : null;

    /// <summary>Limits the time in which a cancelled source can store what it has already received.</summary>
    /// <remarks>
    /// Cancelled 3 s after the host begins to stop or is no longer ready, but not by a pause. In that time,
    /// a full backlog accepts messages. Each run of the source has a new token.
    /// </remarks>
    public CancellationToken Aborted { get; internal set; }

    /// <summary>Whether <see cref="Aborted"/> is about to be cancelled.</summary>
    internal bool IsClosing { get; set; }

    internal SourceHealth Health { get; }

    /// <summary>Shows a problem in the log, and in health until the next call.</summary>
    /// <param name="reason">The problem and its fix. Null if the problem has ended.</param>
    public void ReportProblem(string? reason)
    {
        var earlier = Interlocked.Exchange(ref _problem, reason);
        if (reason is null)
        {
            _node.Health.Clear(ConnectorWork.SourceProblem, _source);
        }
        else if (reason != earlier)
        {
            _node.Health.GiveUp(ConnectorWork.SourceProblem, _source, reason);
            ConnectorWork.LogSourceProblem(_logger, _source.Name, reason);
        }
    }

    /// <summary>Ends the failure that health shows. Call it when the source is ready to receive.</summary>
    /// <remarks>After a run that failed within a minute of connecting, it ends a minute later.</remarks>
    public void ReportConnected()
    {
        _lastFailure = null;
        Health.Succeed();
    }

    /// <summary>Stores messages, and returns when they survive a power failure.</summary>
    /// <remarks>
    /// Waits while the backlog is full or the store is unavailable. A message with invalid headers, tenant or
    /// partition key is stored as a dead letter. To keep the order, await each call before the next.
    /// </remarks>
    /// <param name="messages">The messages in their order. Larger lists are faster.</param>
    /// <param name="ct">Cancels the wait. Some messages can then have been stored.</param>
    /// <returns>
    /// The positions of messages above 1 MiB, which are not stored. Keep those in the other system.
    /// </returns>
    /// <exception cref="ArgumentException">A message has a tenant, but the host has none.</exception>
    public async Task<IReadOnlyList<int>> StoreAsync(
        IReadOnlyList<ConnectorMessage> messages,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(messages);
        if (!HasTenants && messages.Any(message => message.Tenant is not null))
        {
            throw new ArgumentException(
                $"A message from '{_source.Name}' has a tenant, but the host has not called UseTenants().",
                nameof(messages)
            );
        }

        var (refused, accepted) = (new List<int>(), new List<ConnectorMessage>(messages.Count));
        foreach (var (index, message) in messages.Index())
        {
            if (message.Payload.Length <= MessageLimits.PayloadBytesMax)
            {
                accepted.Add(message);
                continue;
            }

            var reason =
                $"It has {message.Payload.Length} bytes; expected at most {MessageLimits.PayloadBytesMax}.";
            ConnectorWork.LogMessageRefused(_logger, _source.Name, reason);
            _node.Health.GiveUp(ConnectorWork.SourceMessage, _source, reason);
            refused.Add(index);
        }

        // A commit belongs to one partition, and is guarded against the erasure of one tenant.
        var (catalog, app) = (_node.Catalog.Current, _source.Function.App);
        var converter = new SourceMessages(_source, _node.Commits);
        await Task.WhenAll(
            accepted
                .Select(received => new Arrival(received, converter.Convert(received)))
                .GroupBy(one =>
                    (
                        one.Message.PartitionIn(catalog, app),
                        one.Message.Sender!.Value.Baggage.Tenant
                    )
                )
                .Select(group => StoreInOrderAsync(group, ct))
        );
        return refused;
    }

    /// <summary>Returns why no message can be stored, or null.</summary>
    internal string? FindObstacle() =>
        _node.Catalog.Current.TryFind(_source.Function.App, _source.Function.Function, out _)
            ? null
            : $"The function '{_source.Function}' is not deployed.";

    internal void ReportFailure(string reason)
    {
        Health.Fail(reason);
        if (Interlocked.Exchange(ref _lastFailure, reason) != reason)
        {
            ConnectorWork.LogSourceFailed(_logger, _source.Name, reason);
        }
    }

    private async Task StoreInOrderAsync(IEnumerable<Arrival> arrivals, CancellationToken ct)
    {
        var (part, bytes) = (new List<Arrival>(), 0);
        foreach (var arrival in arrivals)
        {
            if (part.Count == CommitMessagesMax || bytes > CommitBytesMax)
            {
                await CommitAsync(part, ct);
                (part, bytes) = ([], 0);
            }

            part.Add(arrival);
            bytes += arrival.Message.Payload.Length + arrival.Message.Options.Baggage.MemoryBytes;
        }

        await CommitAsync(part, ct);
    }

    private async Task CommitAsync(List<Arrival> arrivals, CancellationToken ct)
    {
        var messages = arrivals.ConvertAll(one => one.Message);
        while (await TryCommitAsync(messages, ct) is { } failure)
        {
            _node.Health.Fail(ConnectorWork.Source, _source, failure);
            await Task.Delay(RetryDelay, ct);

            // A deployment can have changed which of the messages are readable.
            var converter = new SourceMessages(_source, _node.Commits);
            messages = arrivals.ConvertAll(one => converter.Convert(one.Received));
        }

        Health.Succeed();
    }

    private async Task<string?> TryCommitAsync(List<Message> messages, CancellationToken ct)
    {
        var (app, commits) = (_source.Function.App, _node.Commits);
        try
        {
            await commits.OpenAsync(_node.Readiness, app, ct);
            var origin = new CommitOrigin(null, default, messages[0].Sender!.Value)
            {
                Messages = await _erased.CheckAsync(messages, ct),
                UsesReserve = IsClosing,
            };
            var result = await commits.CommitAsync(app, null, new Commit(), origin, ct);
            return result.IsCommitted
                ? null
                : result.Reason ?? "The result of a commit is unknown.";
        }
        catch (StorageException failure)
        {
            return failure.Message;
        }
    }

    private readonly record struct Arrival(ConnectorMessage Received, Message Message);
}
