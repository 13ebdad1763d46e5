using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Cli.Commands;
using Waverless.Experiments.Load;
using Waverless.Experiments.Profiles;

namespace Waverless.Cli.Bench;

/// <summary>Reads and checks a load profile.</summary>
internal static class ProfileReader
{
    private const int CallsMax = 100;

    /// <exception cref="ToolException">The file is missing or invalid.</exception>
    public static async Task<LoadPlan> ReadAsync(CommandRun run, string file, CancellationToken ct)
    {
        LoadProfile? profile;
        try
        {
            await using var stream = File.OpenRead(run.Terminal.PathOf(file));
            profile = await JsonSerializer.DeserializeAsync(
                stream,
                ProfileJson.Default.LoadProfile,
                ct
            );
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw Invalid(file, e.Message);
        }

        if (profile is not { Calls.Count: > 0 and <= CallsMax, Stages.Count: > 0 })
        {
            throw Invalid(file, $"expected at least one stage, and 1 to {CallsMax} calls.");
        }

        var stages = profile.Stages.Select(stage => Read(file, stage)).ToList();
        return stages.Any(stage => stage.Users > 0)
            ? new LoadPlan(
                stages,
                [.. profile.Calls.Select(call => Read(run, file, profile, call))]
            )
            : throw Invalid(file, "no stage has users.");
    }

    private static LoadStage Read(string file, ProfileStage stage) =>
        stage.Users is >= 0 and <= OpenLoop.PendingMax
        && Durations.TryParse(stage.For ?? "", out var length)
        && length > TimeSpan.Zero
            ? new LoadStage(stage.Users, length)
            : throw Invalid(
                file,
                $"a stage has {stage.Users} users and lasts '{stage.For}'; expected 0 to "
                    + $"{OpenLoop.PendingMax} users and {Durations.Expected}."
            );

    private static PlannedCall Read(
        CommandRun run,
        string file,
        LoadProfile profile,
        ProfileCall call
    )
    {
        var think = call.Think ?? profile.Think ?? "1s";
        var times = think.Split('-');
        if (
            times.Length > 2
            || !Durations.TryParse(times[0], out var min)
            || !Durations.TryParse(times[^1], out var max)
            || max < min
        )
        {
            throw Invalid(file, $"'think' is '{think}'; expected a time such as 2s or 1s-3s.");
        }

        var share = call.Share ?? 1;
        if (share is not (> 0 and < 1e9))
        {
            throw Invalid(file, $"the share of '{call.Call}' is {share}; expected more than 0.");
        }

        var payload = call.Payload switch
        {
            null => null,
            { ValueKind: JsonValueKind.String } text => text.GetString(),
            { } json => json.GetRawText(),
        };
        var isJson = call.Payload is { ValueKind: not JsonValueKind.String };
        return new PlannedCall(
            call.Call,
            new HttpCall(
                CallArguments.UrlOf(run, call.Call),
                CallArguments.MethodOf(call.Method ?? "POST")
            )
            {
                Body = payload is null ? null : Encoding.UTF8.GetBytes(payload),
                ContentType = CallArguments.TypeOf(
                    call.Type ?? (isJson ? "application/json" : null)
                ),
            },
            share,
            min,
            max
        );
    }

    private static ToolException Invalid(string file, string reason) =>
        ToolException.Usage($"--profile {file}: {reason}");
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    AllowTrailingCommas = true,
    ReadCommentHandling = JsonCommentHandling.Skip,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow
)]
[JsonSerializable(typeof(LoadProfile))]
internal sealed partial class ProfileJson : JsonSerializerContext;
