using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Search;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Configures the search for jobs and workflows.</summary>
public static class WaverlessSearchExtensions
{
    /// <summary>Indexes all jobs and workflows, so that <see cref="IWorkSearch"/> needs no scan.</summary>
    /// <remarks>Stored work is indexed in the background. Custom storage engines keep scanning.</remarks>
    /// <param name="builder">The builder.</param>
    public static IWaverlessBuilder AddSearchIndex(this IWaverlessBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.Services.Any(one => one.ImplementationInstance is SearchIndex))
        {
            var index = new SearchIndex();
            builder
                .Services.AddSingleton<IPlugin>(index)
                .AddSingleton<IPlugin>(new SearchBackfill(index));
        }

        return builder;
    }
}
