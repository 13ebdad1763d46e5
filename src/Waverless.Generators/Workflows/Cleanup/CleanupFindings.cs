namespace Waverless.Generators.Workflows;

/// <summary>Names in the diagnostics about clean-up, which the code fixes read.</summary>
/// <remarks>The additional location of such a diagnostic contains the code that a fix may change.</remarks>
internal static class CleanupFindings
{
    public const string BareCleanup = "WVL038";
    public const string CleanupOrRetry = "WVL039";
    public const string LateCompensation = "WVL045";

    /// <summary>Property of a handler that also catches failures, so that a filter can keep these.</summary>
    public const string CatchesFailures = nameof(CatchesFailures);

    /// <summary>Property of a handler in which a filter could disable clean-up.</summary>
    public const string HasCleanup = nameof(HasCleanup);
}
