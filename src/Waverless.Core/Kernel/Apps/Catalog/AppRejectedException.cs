using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>
/// Thrown when an app cannot be deployed. The deployment has changed nothing, and a version that
/// was running continues to run.
/// </summary>
public class AppRejectedException : Exception
{
    /// <summary>Creates the exception for an app.</summary>
    /// <param name="app">Name of the app. Null if unknown.</param>
    /// <param name="code">Stable code for the kind of error.</param>
    /// <param name="reasons">One sentence for each error. At least one is required.</param>
    /// <param name="inner">Exception that caused the rejection. Null if there is none.</param>
    public AppRejectedException(
        string? app,
        AppRejectionCode code,
        IEnumerable<string> reasons,
        Exception? inner = null
    )
        : this(app, code, [.. reasons], inner) { }

    /// <summary>
    /// Creates the exception with a message that begins with <paramref name="subject"/> instead of
    /// the name of an app.
    /// </summary>
    private protected AppRejectedException(
        string subject,
        AppRejectionCode code,
        ImmutableArray<string> reasons
    )
        : base($"{subject} was rejected: {string.Join(" ", reasons)}")
    {
        Code = code;
        Reasons = reasons;
    }

    private AppRejectedException(
        string? app,
        AppRejectionCode code,
        ImmutableArray<string> reasons,
        Exception? inner
    )
        : base(Describe(app, reasons), inner)
    {
        App = app;
        Code = code;
        Reasons = reasons;
    }

    /// <summary>Name of the rejected app. Null if unknown.</summary>
    public string? App { get; }

    /// <summary>Stable code for the kind of error.</summary>
    public AppRejectionCode Code { get; }

    /// <summary>One sentence for each error.</summary>
    public ImmutableArray<string> Reasons { get; }

    private static string Describe(string? app, ImmutableArray<string> reasons) =>
        (app is null ? "The app was rejected: " : $"The app '{app}' was rejected: ")
        + string.Join(" ", reasons);
}
