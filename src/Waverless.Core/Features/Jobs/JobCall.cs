using System.Text.Json;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Jobs.Methods;

/// <summary>
/// A method with <c>[Job]</c> and its arguments. Pass the call to <c>IJobs.EnqueueAsync</c>, or turn it into
/// a timer. Immutable.
/// </summary>
/// <remarks>
/// <para>
/// The generated class of a service creates the calls, such as <c>ScannerJobs.Scan(7)</c> for
/// <c>IScanner.Scan</c>. Two calls are equal if they have the same function and equal JSON values as
/// arguments. The spelling of a number and the order of a dictionary do not count.
/// </para>
/// <para>
/// The order of a list or set counts. Equal calls also make equal timers if their payloads have the same
/// bytes. A fake of <c>IJobs</c> that implements only the overload with an address and bytes receives calls
/// there. <c>EnqueueTextAsync</c> and <c>EnqueueJsonAsync</c> use that overload too, so a mock needs a
/// matcher for their bytes.
/// </para>
/// <para>
/// A method can have one <see cref="Stream"/> parameter. Enqueueing the call reads that stream to its end,
/// leaves it open, and stores the content as an object. Such a call can be enqueued once, and its stream is
/// not part of <see cref="Payload"/>.
/// </para>
/// </remarks>
public sealed partial class JobCall : IEquatable<JobCall>
{
    private readonly Stream? _stream;
    private int _sends;

    internal JobCall(FunctionAddress function, ReadOnlyMemory<byte> payload, Stream? stream = null)
    {
        _stream = stream;
        Function = function;
        Payload = payload;
    }

    /// <summary>The function that runs the method.</summary>
    public FunctionAddress Function { get; }

    /// <summary>The arguments, as a JSON object with a member for each parameter.</summary>
    public ReadOnlyMemory<byte> Payload { get; }

    /// <summary>Returns whether two calls are equal.</summary>
    /// <param name="left">The first call.</param>
    /// <param name="right">The second call.</param>
    public static bool operator ==(JobCall? left, JobCall? right) => Equals(left, right);

    /// <summary>Returns whether two calls differ.</summary>
    /// <param name="left">The first call.</param>
    /// <param name="right">The second call.</param>
    public static bool operator !=(JobCall? left, JobCall? right) => !Equals(left, right);

    /// <summary>Returns whether a job runs this method with the same arguments.</summary>
    /// <param name="job">The job.</param>
    /// <exception cref="InvalidOperationException">
    /// The job can have these arguments, but has not kept its <see cref="Job.GetPayload">payload</see>.
    /// </exception>
    public bool Matches(Job job)
    {
        ArgumentNullException.ThrowIfNull(job);
        var hasOtherSize = (job.Details.PayloadBytes ?? Payload.Length) != Payload.Length;
        return job.Function == Function
            && (job.HasPayload || !hasOtherSize)
            && HasArguments(job.GetPayload());
    }

    /// <inheritdoc/>
    public bool Equals(JobCall? other) =>
        Function == other?.Function && _stream == other._stream && HasArguments(other.Payload);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as JobCall);

    /// <inheritdoc/>
    public override int GetHashCode() => Function.GetHashCode();

    /// <summary>Returns the address of the function. Omits the arguments, which can be sensitive.</summary>
    public override string ToString() => Function.ToString();

    /// <summary>Returns the options with which the call is enqueued.</summary>
    /// <exception cref="InvalidOperationException">An earlier send has read the call's stream.</exception>
    internal JobOptions Complete(JobOptions? options)
    {
        options = JobOptions.ForJson(options);
        if (_stream is null)
        {
            return options;
        }

        return Interlocked.Increment(ref _sends) == 1
            ? options with
            {
                Content = new PayloadContent(default, _stream) { IsAttachment = true },
            }
            : throw new InvalidOperationException(
                $"The stream of this call of '{Function}' has been read. Create a call with a new stream."
            );
    }

    private bool HasArguments(ReadOnlyMemory<byte> other)
    {
        try
        {
            return Payload.Span.SequenceEqual(other.Span)
                || JsonElement.DeepEquals(
                    JsonElement.Parse(Payload.Span),
                    JsonElement.Parse(other.Span)
                );
        }
        catch (JsonException)
        {
            // A job that was enqueued by its address can have any bytes.
            return false;
        }
    }
}
