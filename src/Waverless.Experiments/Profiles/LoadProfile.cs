using System.Text.Json;

namespace Waverless.Experiments.Profiles;

/// <summary>
/// A load profile for <c>waverless bench --profile</c>. It defines the number of simulated users and
/// the calls that they make.
/// </summary>
internal sealed record LoadProfile
{
    /// <summary>Numbers of users over time. The number changes linearly within a stage.</summary>
    public required IReadOnlyList<ProfileStage> Stages { get; init; }

    public required IReadOnlyList<ProfileCall> Calls { get; init; }

    /// <summary>
    /// Pause of a user after each call, such as <c>2s</c> or <c>1s-3s</c>. Null for one second.
    /// </summary>
    public string? Think { get; init; }
}

/// <summary>A stage of a load profile.</summary>
/// <param name="Users">Number of users at the end of the stage.</param>
/// <param name="For">Duration, such as <c>30s</c>.</param>
internal sealed record ProfileStage(int Users, string For);

/// <summary>A call that users make.</summary>
internal sealed record ProfileCall
{
    /// <summary><c>app/function</c>, optionally with a query, or a complete URL.</summary>
    public required string Call { get; init; }

    /// <summary>HTTP method. Null for POST.</summary>
    public string? Method { get; init; }

    /// <summary>Payload: a string, which is sent unchanged, or any other JSON value.</summary>
    public JsonElement? Payload { get; init; }

    public string? Type { get; init; }

    /// <summary>
    /// How often users make this call, relative to the other calls. Null means a weight of 1.
    /// </summary>
    public double? Share { get; init; }

    /// <summary>Pause after this call. Null to use the profile's pause.</summary>
    public string? Think { get; init; }
}
