using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Waverless.Experiments.Load;

/// <summary>Sends the same HTTP request repeatedly.</summary>
internal sealed class HttpTarget(HttpCall call) : ILoadTarget, IDisposable
{
    public HttpMessageInvoker Client { get; } = CreateClient(null);

    public HttpCall Call => call;

    /// <summary>Creates a client that adds as little as possible to the measured time.</summary>
    /// <param name="server">Address to connect to. Null to use the address of each request.</param>
    public static HttpMessageInvoker CreateClient(EndPoint? server) =>
        new(
            new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                UseCookies = false,
                UseProxy = false,
                ActivityHeadersPropagator = null,
                AutomaticDecompression = DecompressionMethods.None,
                PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
                ConnectCallback = server is null ? null : (_, ct) => ConnectAsync(server, ct),
            }
        );

    public ValueTask<string?> CallAsync() => CallAsync(Client, call);

    /// <inheritdoc cref="ILoadTarget.CallAsync"/>
    public static async ValueTask<string?> CallAsync(HttpMessageInvoker http, HttpCall call)
    {
        using var patience = new CancellationTokenSource(call.Timeout);
        try
        {
            using var request = call.ToRequest();
            using var response = await http.SendAsync(request, patience.Token);
            // The latency includes the time to receive the whole body.
            await response.Content.CopyToAsync(Stream.Null, patience.Token);
            return response.IsSuccessStatusCode
                ? null
                : ((int)response.StatusCode).ToString(CultureInfo.InvariantCulture);
        }
        catch (OperationCanceledException)
        {
            return "timeout";
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException)
        {
            return "connection";
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Return the failure instead of throwing. The run would otherwise wait forever for this
            // call.
            return e.GetType().Name;
        }
    }

    public void Dispose() => Client.Dispose();

    private static async ValueTask<Stream> ConnectAsync(EndPoint server, CancellationToken ct)
    {
        var socket =
            server is IPEndPoint
                ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
                : new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(server, ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
