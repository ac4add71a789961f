using Paxos.Scenarios.Playback;

namespace Paxos.Scenarios.Rendering;

/// <summary>Draws a run as an SVG picture with a light and a dark theme. Each node has a lane, and time runs downwards.</summary>
internal static class SvgChart
{
    public static string Render(ScenarioRun run) => new SvgDrawing(new ChartLayout(run), run).Draw();
}
