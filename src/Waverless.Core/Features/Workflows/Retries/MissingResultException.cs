namespace Waverless.Workflows;

/// <summary>Replaces a compensation that needs the result of a step with an unknown outcome.</summary>
internal sealed class MissingResultException(long step)
    : Exception(
        $"Step {step} may have had its effect, but its compensation needs the result, which is missing."
    );
