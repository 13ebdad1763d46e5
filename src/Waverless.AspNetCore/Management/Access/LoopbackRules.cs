using System.Net;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;
using Waverless.Processes.Connections;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Decides which callers count as local. Protects the management routes on localhost from proxies, from other
/// users, and from web pages that post a form or use DNS rebinding.
/// </summary>
internal static class LoopbackRules
{
    // Includes X-Original-, because the forwarded headers middleware renames the headers that it
    // has processed.
    private static readonly string[] ProxyPrefixes = ["X-Forwarded-", "X-Original-"];

    private static readonly string[] ProxyHeaders =
    [
        "Forwarded",
        "Via",
        "X-Real-IP",
        "X-Client-IP",
        "X-Cluster-Client-IP",
        "True-Client-IP",
        "CF-Connecting-IP",
    ];

    /// <summary>Returns an error if a request comes from another site, otherwise null.</summary>
    public static Problem? FindProblem(HttpRequest request)
    {
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site is not ("" or "same-origin" or "none"))
        {
            return CrossSite($"Sec-Fetch-Site is '{site}'; expected same-origin.");
        }

        var origin = request.Headers.Origin.ToString();
        return origin.Length == 0 || IsSameOrigin(origin, request)
            ? null
            : CrossSite($"Origin is '{origin}'; expected {request.Scheme}://{request.Host.Value}.");
    }

    /// <summary>
    /// Returns an error if a signed-in user's request comes from another site, otherwise null. A
    /// page of another site can make the browser send requests with the user's cookies.
    /// </summary>
    public static Problem? FindSiteProblem(HttpRequest request)
    {
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site.Length > 0)
        {
            return site is "same-origin" or "none"
                ? null
                : CrossSite($"Sec-Fetch-Site is '{site}'; expected same-origin.");
        }

        // Only the host and port are compared, because the schemes differ behind a proxy that
        // terminates TLS.
        var origin = request.Headers.Origin.ToString();
        return
            origin.Length == 0
            || (
                Uri.TryCreate(origin, UriKind.Absolute, out var uri)
                && string.Equals(
                    uri.Authority,
                    request.Host.Value,
                    StringComparison.OrdinalIgnoreCase
                )
            )
            ? null
            : CrossSite($"Origin is '{origin}'; expected the origin of {request.Host.Value}.");
    }

    /// <summary>
    /// Returns the error for a request that is rejected because the host has no API key.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="what">Name of the feature that is not served, for the message.</param>
    /// <param name="evenHere">Whether requests from this machine need a key as well.</param>
    public static Problem NoKey(HttpRequest request, string what, bool evenHere)
    {
        if (evenHere)
        {
            return NoKey($"{what} requires an API key, but none is configured.");
        }

        if (!IsDirect(request))
        {
            return NoKey(
                $"{what} is available only on this machine while no API key is configured."
            );
        }

        return IsLoopbackHost(request.Host.Host)
            ? NoKey(
                $"{what} is available only to the host's own user and to root while no API key is "
                    + "configured."
            )
            : new Problem(
                StatusTable.HostRejected,
                $"The Host header names '{request.Host.Host}'; "
                    + "expected localhost or an address of this machine."
            );
    }

    private static Problem NoKey(string reason) =>
        new(
            StatusTable.NoKeyConfigured,
            $"{reason} Set {HttpSettings.NameOf("ApiKeys:0", "KEY")}, or call "
                + "MapWaverless(options => options.ApiKeys.Add(KEY))."
        );

    /// <summary>
    /// Returns whether the host's own user or root has made the request on this machine. Headers can only
    /// show that a request is not local, because a proxy need not add any.
    /// </summary>
    public static bool IsLocal(HttpRequest request) =>
        IsLoopbackHost(request.Host.Host)
        && IsDirect(request)
        && !HasOtherUser(request.HttpContext);

    /// <summary>Returns whether only headers decide which callers need no key.</summary>
    /// <remarks>Call this at the start, when no request can have used up the file descriptors.</remarks>
    public static bool TrustsUnknownUsers(WaverlessHttpOptions options) =>
        !options.RequireApiKeyOnLoopback
        && (options.MapManagement || options is { MapMetrics: true, AllowAnonymousMetrics: false })
        && !TcpSocketOwners.IsSupported;

    private static bool HasOtherUser(HttpContext context)
    {
        // Middleware can replace the addresses of the connection, but not those of its socket.
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is { } socket)
        {
            return PeerIdentity.IsSameUserOrRoot(socket) == false;
        }

        // QUIC has no socket for each connection, and must not be a way around the check.
        return HttpProtocol.IsHttp3(context.Request.Protocol) && TcpSocketOwners.IsSupported;
    }

    /// <summary>
    /// Returns whether the connection comes from this machine and shows no sign of a proxy. A
    /// connection without an IP address, such as a Unix socket, counts as local. An HTTP/1.0 request
    /// counts as proxied, because nginx before 1.29.7 uses that version by default.
    /// </summary>
    private static bool IsDirect(HttpRequest request) =>
        (request.HttpContext.Connection.RemoteIpAddress is not { } remote || IsLoopback(remote))
        && !HttpProtocol.IsHttp10(request.Protocol)
        && !request.Headers.Keys.Any(IsProxyHeader);

    private static bool IsProxyHeader(string header) =>
        ProxyHeaders.Contains(header, StringComparer.OrdinalIgnoreCase)
        || Array.Exists(
            ProxyPrefixes,
            prefix => header.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
        );

    private static bool IsSameOrigin(string origin, HttpRequest request) =>
        string.Equals(
            origin,
            $"{request.Scheme}://{request.Host.Value}",
            StringComparison.OrdinalIgnoreCase
        );

    private static bool IsLoopbackHost(string host) =>
        string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IsLoopback(address));

    private static bool IsLoopback(IPAddress address) =>
        IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    private static Problem CrossSite(string detail) => new(StatusTable.CrossSite, detail);
}
