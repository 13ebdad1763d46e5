namespace Waverless.Apps;

/// <summary>Ends the cascades of a version before a single node replaces the version.</summary>
internal interface ICascadeDrain
{
    /// <summary>Waits until an app has no work, and keeps it frozen until <see cref="End"/>.</summary>
    /// <exception cref="AppRejectedException">The app still has work after the timeout.</exception>
    Task DrainAsync(string app, TimeSpan timeout, CancellationToken ct);

    /// <summary>Continues the delayed work of an app in its active version.</summary>
    void End(string app);
}
