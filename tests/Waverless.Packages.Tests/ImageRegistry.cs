using System.Net;
using System.Text.Json;

namespace Waverless.Packages;

/// <summary>
/// A container registry on this machine with one image, which `dotnet publish` uses as the base.
/// </summary>
internal sealed class ImageRegistry : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly string _folder;
    private readonly JsonElement _image;
    private readonly Task _serving;

    /// <param name="folder">Image in the layout of the Open Container Initiative.</param>
    public ImageRegistry(string folder)
    {
        _folder = folder;
        using var index = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(folder, "index.json")));
        _image = index.RootElement.GetProperty("manifests")[0].Clone();
        Address = $"localhost:{FreePorts.Find()}";
        _listener.Prefixes.Add($"http://{Address}/");
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Address { get; }

    public async ValueTask DisposeAsync()
    {
        // The loop ends first. HttpListener never completes an accept that begins during its shutdown.
        await _stop.CancelAsync();
        await _serving;
        _listener.Close();
        _stop.Dispose();
    }

    private async Task ServeAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var context = await _listener.GetContextAsync().WaitAsync(_stop.Token);
                await RespondAsync(context).WaitAsync(_stop.Token);
            }
            catch (Exception e) when (e is HttpListenerException or OperationCanceledException)
            {
                // The registry was stopped, or the client closed the connection.
            }
        }
    }

    private async Task RespondAsync(HttpListenerContext context)
    {
        var path = context.Request.Url!.AbsolutePath;
        var name = path[(path.LastIndexOf('/') + 1)..];
        var digest = name.Contains(':') ? name : _image.GetProperty("digest").GetString()!;
        var isManifest = path.Contains("/manifests/", StringComparison.Ordinal);
        using var response = context.Response;
        response.ContentType = isManifest
            ? _image.GetProperty("mediaType").GetString()
            : "application/octet-stream";
        response.Headers["Docker-Content-Digest"] = digest;
        await using var blob = File.OpenRead(
            Path.Combine(_folder, "blobs", digest.Replace(':', '/'))
        );
        response.ContentLength64 = blob.Length;
        if (context.Request.HttpMethod != "HEAD")
        {
            await blob.CopyToAsync(response.OutputStream);
        }
    }
}
