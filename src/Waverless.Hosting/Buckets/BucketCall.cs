using System.Net.Sockets;
using System.Security.Authentication;
using Waverless.Kv;

namespace Waverless.Hosting.Buckets;

/// <summary>Limits the time of one call of a bucket, and explains its failure.</summary>
internal sealed class BucketCall : IDisposable
{
    private const string Unreachable =
        "If this persists, check the client's endpoint and the network.";

    private readonly Bucket _bucket;
    private readonly (string Title, string Verb, string Key) _subject;
    private readonly CancellationToken _caller;
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _either;

    public BucketCall(
        Bucket bucket,
        (string Title, string Verb, string Key) subject,
        CancellationToken ct
    )
    {
        _bucket = bucket;
        _subject = subject;
        _caller = ct;
        _timeout = new(Bucket.AnswerTimeout, bucket.Time);
        _either = CancellationTokenSource.CreateLinkedTokenSource(ct, _timeout.Token);
    }

    public CancellationToken Token => _either.Token;

    public void Dispose()
    {
        _either.Dispose();
        _timeout.Dispose();
    }

    /// <summary>Converts an exception of the client.</summary>
    /// <exception cref="OperationCanceledException">The caller has cancelled the call.</exception>
    public StorageException Explain(Exception error)
    {
        _caller.ThrowIfCancellationRequested();
        if (_timeout.IsCancellationRequested)
        {
            var cause = $"No answer came within {Bucket.AnswerTimeout.Minutes} minutes.";
            return Create(isTransient: true, $"{cause} {Unreachable}");
        }

        // Azure's client collects the exceptions of all attempts.
        var last = error is AggregateException { InnerExceptions: [.., var final] } ? final : error;
        if (_bucket.AnswerOf(last) is { } answer)
        {
            // The client's exception is left out, because a service can quote the signed request.
            return Create(answer.IsTransient, answer.Describe());
        }

        var causes = new List<Exception>();
        for (var cause = last; cause is not null; cause = cause.InnerException)
        {
            causes.Add(cause);
        }

        return causes.Exists(IsBrokenConnection) && !causes.OfType<AuthenticationException>().Any()
            ? Create(isTransient: true, $"{causes[^1].Message.TrimEnd('.')}. {Unreachable}", last)
            : Create(isTransient: false, causes[^1].Message, last);
    }

    private static bool IsBrokenConnection(Exception error) =>
        error
            is HttpRequestException
                or IOException
                or SocketException
                or TimeoutException
                or OperationCanceledException;

    private StorageException Create(bool isTransient, string cause, Exception? inner = null) =>
        new(
            isTransient ? StorageError.Unavailable : StorageError.Failed,
            $"Could not {_subject.Verb} '{_subject.Key}' in the {_subject.Title}. {cause}",
            inner
        );
}
