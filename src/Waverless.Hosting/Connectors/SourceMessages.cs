using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Tenancy;

namespace Waverless.Hosting.Connectors;

/// <summary>Converts the messages of a source, so that a commit accepts each one.</summary>
internal sealed class SourceMessages(Connector source, CommitPipeline commits)
{
    private readonly Dictionary<string, WorkContext> _contexts = [];

    /// <summary>Returns a bound message. An unreadable one has an error, and becomes a dead letter.</summary>
    public Message Convert(ConnectorMessage received)
    {
        var (catalog, app) = (commits.Catalog, source.Function.App);
        var tenantError = received.Tenant is { } text ? FindTenantError(text) : null;
        var context = ContextOf(tenantError is null ? received.Tenant : null);
        var headerError =
            Baggage.FindError(received.Headers)
            ?? Baggage.FindError(
                default(Baggage).WithHeaders(received.Headers).Over(context.Baggage).Headers
            );
        var options = new MessageOptions
        {
            IdempotencyKey = received.Id is { Length: > 0 } id
                ? HashOf($"{source.Name}\0{id}")
                : null,
            OrderingKey = OrderingKeyOf(received),
            IsJson = received.IsJson,
        };
        if (headerError is null && received.Headers.Count > 0)
        {
            options = options with { Headers = received.Headers };
        }

        context = context with { Trace = TraceRef.From(received.Trace) };
        var message = (
            Message.Create(source.Function.ToString(), received.Payload, options) with
            {
                Sender = new(context),
            }
        ).Bind(catalog, app, inherited: null, context);
        message = UnreadableKeys.Mark(catalog, app, message) ?? message;

        // A function that is not deployed is no fault of the message, so that commit is repeated.
        var error =
            tenantError
            ?? headerError
            ?? (
                catalog.TryFind(app, source.Function.Function, out _)
                    ? MessageRejection.Of(catalog, app, sender: null, message)?.Reason
                    : null
            );
        return error is null
            ? message
            : message with
            {
                Error = $"The message from '{source.Name}' cannot be read. {error}",
                // A corrected message must not count as a duplicate.
                Options = options with
                {
                    IdempotencyKey = options.IdempotencyKey is { } once
                        ? HashOf(once + error)
                        : null,
                },
            };
    }

    private static string HashOf(string text) =>
        System.Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 18);

    private static string? OrderingKeyOf(ConnectorMessage message) =>
        message.OrderingKey is not { Length: > 0 } key ? null
        : Encoding.UTF8.GetByteCount(key) > MessageLimits.KeyBytesMax ? HashOf(key)
        : key;

    private string? FindTenantError(string tenant) =>
        TenantIds.FindError(tenant)
        ?? (
            TenantSettings.Parse(tenant, commits.Contexts.Tenants!.IdType).Error is { } error
                ? $"The tenant {error}."
                : null
        );

    /// <summary>Returns what host code of a tenant passes on, including the headers of hooks.</summary>
    private WorkContext ContextOf(string? tenant)
    {
        if (!_contexts.TryGetValue(tenant ?? "", out var context))
        {
            using var scope = tenant is null ? null : TenantScope.Begin(tenant);

            // As for a request, the payload cannot select a tenant.
            _contexts[tenant ?? ""] = context = commits.Contexts.OfHost(null) with
            {
                Access = TenantAccess.Denied,
            };
        }

        return context;
    }
}
