using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;

namespace Waverless.Shared;

/// <summary>Adds the responses of each <see cref="HttpClient"/> to the log of the running test.</summary>
internal sealed class LogOfResponses
    : IObserver<DiagnosticListener>,
        IObserver<KeyValuePair<string, object?>>
{
    // Unlike the other events of the listener, this event creates no activity and adds no header.
    private const string Received = "System.Net.Http.Response";
    private const int BodyBytesMax = 2048;

    [ModuleInitializer]
    public static void Observe() => DiagnosticListener.AllListeners.Subscribe(new LogOfResponses());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "HttpHandlerDiagnosticListener")
        {
            value.Subscribe(this, name => name == Received);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (
            value is (Received, { } data)
            && data.GetType().GetProperty("Response")!.GetValue(data)
                is HttpResponseMessage response
        )
        {
            var log = NodeLog.Current;
            var request =
                $"{response.RequestMessage?.Method} {response.RequestMessage?.RequestUri}";
            log.Remember($"{request}: {(int)response.StatusCode}");
            response.Content = new Body(response.Content, log);
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    /// <summary>Logs the start of a body, unless the body is read as a stream.</summary>
    private sealed class Body : HttpContent
    {
        private readonly HttpContent _content;
        private readonly LogScope _log;

        public Body(HttpContent content, LogScope log)
        {
            (_content, _log) = (content, log);
            foreach (var (name, values) in content.Headers.NonValidated)
            {
                Headers.TryAddWithoutValidation(name, values);
            }
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            await using var body = await _content
                .ReadAsStreamAsync(cancellationToken)
                .ConfigureAwait(false);
            var start = new byte[BodyBytesMax];
            var length = await body.ReadAsync(start, cancellationToken).ConfigureAwait(false);
            _log.Remember($"  {Encoding.UTF8.GetString(start, 0, length)}");
            await stream
                .WriteAsync(start.AsMemory(0, length), cancellationToken)
                .ConfigureAwait(false);
            await body.CopyToAsync(stream, cancellationToken).ConfigureAwait(false);
        }

        protected override void SerializeToStream(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        ) => _content.CopyTo(stream, context, cancellationToken);

        protected override Task<Stream> CreateContentReadStreamAsync() =>
            _content.ReadAsStreamAsync();

        protected override Stream CreateContentReadStream(CancellationToken cancellationToken) =>
            _content.ReadAsStream(cancellationToken);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override void Dispose(bool disposing)
        {
            _content.Dispose();
            base.Dispose(disposing);
        }
    }
}
