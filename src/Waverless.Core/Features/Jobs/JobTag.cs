using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv.Messages;

namespace Waverless.Jobs;

/// <summary>
/// Marks a message as a job. The tag is stored in <see cref="EventRecord.Key"/>, because earlier
/// versions ignore that field for messages. The encoded tag has five lines: the word <c>job</c>,
/// followed by <c>Key</c>, <c>Then</c>, <c>OnFailure</c> and <c>User</c>. If the job's function reads
/// the HTTP request, the request is stored after these lines.
/// </summary>
/// <param name="Key">The <see cref="JobId.Key"/> part of the job's id.</param>
/// <param name="Then">Function that runs after a success. Null if there is none.</param>
/// <param name="OnFailure">Function that runs after the last failure. Null if there is none.</param>
/// <param name="User">User that can read the job over HTTP. Null if there is none.</param>
/// <param name="Caller">
/// Workflow that called the function. Null for an ordinary job. A call from a workflow has no job
/// status, and its <paramref name="Key"/> is empty.
/// </param>
internal sealed record JobTag(
    string Key,
    FunctionAddress? Then = null,
    FunctionAddress? OnFailure = null,
    string? User = null,
    ReplyAddress? Caller = null
) : IMessageTag
{
    private const char Separator = '\n';
    private const int Lines = 5;
    private const string StrictMark = "strict";

    /// <summary>The origin and the attempts for the next status. Not encoded. Null if unknown.</summary>
    public JobDetails? Details { get; init; }

    /// <summary>The unfinished job that has kept this job from starting. Not encoded. Or null.</summary>
    public JobId? Awaited { get; init; }

    /// <summary>Whether the job is an HTTP request whose parameters are bound as in a minimal API.</summary>
    /// <remarks>A request has no <see cref="Then"/>, so that line has the mark. 1.4.0 ignores it.</remarks>
    public bool IsStrictRequest { get; init; }

    FunctionAddress[] IMessageTag.Followers =>
        (Then ?? OnFailure) is null
            ? []
            : [.. new[] { Then, OnFailure }.OfType<FunctionAddress>().Distinct()];

    string? IMessageTag.Spread => Caller is null ? Key : null;

    byte[] IMessageTag.ToKey(ReadOnlySpan<byte> request, Baggage sender) =>
        OwnedBy(sender).Encode(request);

    /// <summary>Returns the tag of an event. Null if the event is not a job.</summary>
    public static JobTag? Of(EventRecord? record)
    {
        if (record is not { Kind: EventKind.Message })
        {
            return null;
        }

        if (ReplyAddress.Decode(record.Key.Span) is { } caller)
        {
            return new JobTag("", Caller: caller);
        }

        if (!IsJobKey(record.Key.Span))
        {
            return null;
        }

        var lines = Encoding.UTF8.GetString(record.Key.Span).Split(Separator, Lines + 1);
        return lines.Length == Lines + 1 && JobId.IsKey(lines[1])
            ? new JobTag(lines[1], Address(lines[2]), Address(lines[3]), Text(lines[4]))
            {
                IsStrictRequest = lines[2] == StrictMark,
            }
            : null;
    }

    /// <summary>Returns the tag of a new job.</summary>
    /// <exception cref="ArgumentException">The address of a continuation is invalid.</exception>
    public static JobTag Of(string key, string app, JobOptions options)
    {
        return new(
            key,
            Resolve(options.Then, nameof(options.Then)),
            Resolve(options.OnFailure, nameof(options.OnFailure))
        );

        FunctionAddress? Resolve(string? name, string what) =>
            name is null ? null
            : FunctionAddress.TryParse(name, out var address) ? address
            : NameRules.RefuseFunction(name) is null ? new FunctionAddress(app, name)
            : throw new ArgumentException(
                $"{what} is '{name}'; expected 'app/function', or the name of a function in the app "
                    + $"'{app}'."
            );
    }

    /// <summary>Returns the tag with the owner of its sender, unless the tag has a user.</summary>
    public JobTag OwnedBy(Baggage sender) =>
        User is null && sender.Owner is { } owner ? this with { User = owner } : this;

    /// <summary>Encodes this tag as the value for <see cref="EventRecord.Key"/>.</summary>
    /// <param name="request">HTTP request that the function reads. Empty if there is none.</param>
    public byte[] Encode(ReadOnlySpan<byte> request = default)
    {
        if (Caller is { } caller)
        {
            return caller.Encode();
        }

        var user = User?.Replace(Separator, ' ');
        var then = IsStrictRequest ? StrictMark : Then?.ToString();
        var tag = string.Join(Separator, "job", Key, then, OnFailure, user) + Separator;
        return [.. Encoding.UTF8.GetBytes(tag), .. request];
    }

    private static bool IsJobKey(ReadOnlySpan<byte> key) => key.StartsWith("job\n"u8);

    private static FunctionAddress? Address(string text) =>
        FunctionAddress.TryParse(text, out var address) ? address : null;

    private static string? Text(string text) => text.Length == 0 ? null : text;
}

internal static class MessageJobs
{
    extension(Message message)
    {
        /// <summary>Null if the message is not a job.</summary>
        public JobTag? Job => message.Tag as JobTag;
    }
}
