using System.Buffers.Text;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Views;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>
/// The key that a request specifies in the query parameter <c>key</c> (text) or <c>keyBase64</c>
/// (bytes).
/// </summary>
/// <param name="Partition">Partition that holds the key.</param>
/// <param name="Key">The key as it is stored.</param>
internal readonly record struct KeyLocation(PartitionId Partition, KvKey Key)
{
    private const string Expected =
        "Expected 'key' with the key in UTF-8, or 'keyBase64' if the key is not text.";

    /// <summary>
    /// Whether the requested partition differs from the key's partition under the current manifest.
    /// An earlier manifest may have placed the key in the requested partition.
    /// </summary>
    public bool IsMisplaced { get; private init; }

    /// <summary>Id of the key's tenant. Null if there is none.</summary>
    public string? Tenant { get; private init; }

    /// <summary>
    /// Wraps an endpoint in a handler that reads the app and the key from the request.
    /// </summary>
    public static RequestDelegate ForRead(
        NodeAccess node,
        Func<HttpContext, KeyLocation, Task> endpoint
    ) => For(node, isWrite: false, endpoint);

    /// <summary>
    /// Wraps an endpoint that changes a key. Works like <see cref="ForRead"/>, but also rejects the
    /// request if the key does not belong to the requested partition.
    /// </summary>
    public static RequestDelegate ForWrite(
        NodeAccess node,
        Func<HttpContext, KeyLocation, Task> endpoint
    ) =>
        For(
            node,
            isWrite: true,
            (context, place) =>
                place.IsMisplaced
                    ? ProblemWriter.WriteAsync(
                        context,
                        StatusTable.BadRequest,
                        $"'{place.Key}' does not belong to partition {place.Partition.Number}. "
                            + "Omit 'partition' to change the key in its own partition."
                    )
                    : endpoint(context, place)
        );

    private static RequestDelegate For(
        NodeAccess node,
        bool isWrite,
        Func<HttpContext, KeyLocation, Task> endpoint
    ) =>
        AppData.For(
            node,
            (context, app) =>
            {
                Task RejectAsync(string reason) =>
                    ProblemWriter.WriteAsync(context, StatusTable.BadRequest, reason);

                if (KeyOf(context.Request) is not { Length: > 0 } bytes)
                {
                    return RejectAsync(Expected);
                }

                var key = new KvKey(bytes);
                try
                {
                    // Across tenants, an operator can also delete a key that no tenant reaches.
                    key = node.VisibleStore(app.Manifest.Name).Tenant
                        is { Caller.IsAcross: false } view
                        ? view.ToStored(key, isWrite)
                        : key;
                }
                catch (InvalidOperationException refused)
                {
                    return RejectAsync(refused.Message);
                }

                if (Of(context.Request.Query, app, key) is not { } place)
                {
                    return RejectAsync(
                        $"'partition' is '{context.Request.Query["partition"]}'; expected 0 to "
                            + $"{app.Partitions.Count - 1}. Omit it to use the key's own partition."
                    );
                }

                AuditRecorder.SetTenant(context, place.Tenant);
                return endpoint(context, place);
            }
        );

    /// <summary>
    /// Returns the key together with its partition. Null if the app has no partition with the
    /// requested number.
    /// </summary>
    private static KeyLocation? Of(IQueryCollection query, DeployedApp app, KvKey key)
    {
        var own = app.Partitions.PartitionOf(key.Span);
        var text = query["partition"].ToString();
        return
            (text.Length == 0 ? own : PartitionOf(text)) is { } partition
            && partition < app.Partitions.Count
            ? new KeyLocation(new PartitionId(app.Manifest.Name, partition), key)
            {
                IsMisplaced = partition != own,
                Tenant = TenantRows.IdOf(TenantRows.OfKey(app, key)),
            }
            : null;
    }

    /// <summary>Returns the bytes of the key. Null if they cannot be decoded.</summary>
    private static byte[]? KeyOf(HttpRequest request)
    {
        var encoded = request.Query["keyBase64"].ToString();
        if (encoded.Length == 0)
        {
            return IsText(request.QueryString)
                ? Encoding.UTF8.GetBytes(request.Query["key"].ToString())
                : null;
        }

        var bytes = new byte[Base64.GetMaxDecodedFromUtf8Length(encoded.Length)];
        return Convert.TryFromBase64String(encoded, bytes, out var length) ? bytes[..length] : null;
    }

    /// <summary>
    /// Returns whether a query string decodes to valid UTF-8. The web server leaves invalid bytes
    /// encoded, so <c>%FF</c> would otherwise be read as a key of three characters.
    /// </summary>
    private static bool IsText(QueryString query)
    {
        var raw = Encoding.UTF8.GetBytes(query.Value ?? "");
        return Utf8.IsValid(WebUtility.UrlDecodeToBytes(raw, 0, raw.Length));
    }

    /// <summary>Parses the number of a partition. Null if the text is not a valid number.</summary>
    public static int? PartitionOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number < PartitionId.CountMax
            ? number
            : null;
}
