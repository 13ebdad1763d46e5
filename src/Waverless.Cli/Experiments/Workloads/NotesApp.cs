using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.DependencyInjection;
using Notes;
using Notes.Accounts;
using Waverless.Apps;
using Waverless.Hosting;

namespace Waverless.Cli.Experiments.Workloads;

/// <summary>
/// Adds the functions of <c>samples/Notes</c> to a host, as the sample's own <c>Program.cs</c> does.
/// </summary>
internal static class NotesApp
{
    /// <summary>Authorization policy of the functions.</summary>
    public const string Policy = "signed in";

    public static void Add(IWaverlessBuilder waverless)
    {
        var services = waverless.Services;
        services.AddSingleton(new SiteAddress(new Uri("http://localhost")));
        services.AddSingleton<IPasswordHasher<User>, PasswordHasher<User>>();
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
