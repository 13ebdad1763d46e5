using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;

namespace Waverless.Experiments.Notes;

/// <summary>Adds the notes application to a host.</summary>
internal static class NotesApp
{
    /// <summary>Authorization policy of the functions.</summary>
    public const string Policy = "signed in";

    public static void Add(IWaverlessBuilder waverless)
    {
        var services = waverless.Services;
        // AddAuthentication would also add data protection, which writes keys to the home folder.
        services.AddAuthenticationCore(options =>
            options.DefaultScheme = SessionHandler.SchemeName
        );
        new AuthenticationBuilder(services.AddWebEncoders()).AddScheme<
            AuthenticationSchemeOptions,
            SessionHandler
        >(SessionHandler.SchemeName, null);
        services
            .AddAuthorizationBuilder()
            .AddPolicy(Policy, policy => policy.RequireAuthenticatedUser());
        waverless
            .AddGeneratedFunctions()
            .AddApps(Path.Combine(AppContext.BaseDirectory, "notes"))
            .Share("content", "note_{}", with: "lists", KeyOperations.Get);
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Note))]
[JsonSerializable(typeof(NoteInput))]
[JsonSerializable(typeof(NoteView))]
[JsonSerializable(typeof(Entry))]
[JsonSerializable(typeof(IReadOnlyList<Entry>))]
internal sealed partial class NotesJson : JsonSerializerContext;
