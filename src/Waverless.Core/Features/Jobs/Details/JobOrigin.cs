using Waverless.Flow;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>The code that has enqueued a job. Contains no values of users.</summary>
/// <param name="Kind">One of the constants of this type. The values are part of the disk format.</param>
/// <param name="Name">Address of the function, or method and route of the request. Null if none.</param>
/// <param name="Job">Id of the job that has enqueued this job, or that it continues.</param>
/// <param name="Invocation">Id of the function's run in the history. Null if there is none.</param>
internal sealed record JobOrigin(
    string Kind,
    string? Name = null,
    string? Job = null,
    string? Invocation = null
)
{
    public const string Host = "host";
    public const string Request = "request";
    public const string Timer = "timer";
    public const string Function = "function";
    public const string Parent = "job";
    public const string Continuation = "continuation";

    private const char Separator = '\n';

    private static readonly JobOrigin OfHost = new(Host);

    /// <summary>Returns the origin of a job that a function enqueues.</summary>
    public static JobOrigin Of(IInvocationStart call, HistoryId? id)
    {
        var (name, run) = (call.Address.ToString(), id?.ToString());
        if (JobTag.Of(call.Event) is { Caller: null } tag)
        {
            return new(Parent, name, new JobId(tag.Key, call.Home).ToString(), run);
        }

        var kind = call.Trigger switch
        {
            TriggerKind.Timer => Timer,
            TriggerKind.Http => Request,
            _ => Function,
        };
        return new(kind, name, Invocation: run);
    }

    /// <summary>Returns the origin of a job that the calling code enqueues through a service.</summary>
    public static JobOrigin OfCaller()
    {
        if (AmbientRun.Current is { } run)
        {
            return Of(run.Call, run.Id);
        }

        return AmbientContext.Current?.Sender?.Route?.Invoke() is { } route
            ? new(Request, JobLimits.Truncate(route).Replace(Separator, ' '))
            : OfHost;
    }

    /// <summary>Returns null if the text is null or malformed.</summary>
    public static JobOrigin? Decode(string? text) =>
        text?.Split(Separator) is [var kind, var name, var job, var run, ..]
            ? new(kind, OrNull(name), OrNull(job), OrNull(run))
            : null;

    public string Encode() => string.Join(Separator, Kind, Name, Job, Invocation);

    private static string? OrNull(string text) => text.Length == 0 ? null : text;
}
