using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Flow;

/// <summary>Selects waiting events.</summary>
/// <param name="Function">The function as <c>app/function</c>.</param>
public sealed record WaitingQuery(string Function)
{
    /// <summary>Selects one fairness key. Null for all events.</summary>
    public string? Key { get; init; }

    /// <summary>Selects the event of one job. Null for all events.</summary>
    public string? JobId { get; init; }

    /// <summary><see cref="WaitingPage.Next"/> of the previous page. Null for the first page.</summary>
    public string? After { get; init; }

    /// <summary>Maximum number of events in a page, from 1 to 1,000.</summary>
    /// <remarks>
    /// If it is not set, the list has all events, and more than 100,000 or 64 MiB throw
    /// <see cref="InvalidOperationException"/>.
    /// </remarks>
    public int Limit
    {
        get => NamedLimit ?? WholeList.PageSize;
        init => NamedLimit = value;
    }

    /// <summary>The limit that the caller has set. Null if the caller has set none.</summary>
    internal int? NamedLimit { get; private init; }
}

/// <summary>A page of waiting events.</summary>
/// <param name="Events">The events. A node reads at most 10,000 for a page, so any page can be empty.</param>
/// <param name="Next">Token for the next page. Null on the last page.</param>
public sealed record WaitingPage(IReadOnlyList<WaitingEvent> Events, string? Next)
{
    /// <summary>Joins the pages from a token on, for a caller that has set no limit.</summary>
    internal static async ValueTask<WaitingPage> ReadAllAsync(
        string? after,
        Func<string?, ValueTask<WaitingPage>> read
    ) =>
        new(
            await WholeList.ReadAsync(
                "events",
                after,
                read,
                static page => (page.Events, page.Next),
                static _ => 0
            ),
            null
        );
}

/// <summary>An event that is not running.</summary>
/// <param name="Id">Id of the event.</param>
/// <param name="Kind">Kind of the event.</param>
/// <param name="Key">The fairness key. Null if there is none.</param>
/// <param name="JobId">Id of the job that the event runs. Null if there is none.</param>
/// <param name="CreatedAt">Time at which the event was created.</param>
/// <param name="Attempts">Number of failed attempts.</param>
/// <param name="WaitsFor">The reason why the event waits.</param>
public sealed record WaitingEvent(
    string Id,
    EventKind Kind,
    string? Key,
    string? JobId,
    DateTimeOffset CreatedAt,
    int Attempts,
    FlowWait WaitsFor
);
