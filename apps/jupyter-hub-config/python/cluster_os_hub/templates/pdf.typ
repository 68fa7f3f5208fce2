// The style of an exported notebook.
#set text(font: ("Libertinus Serif", "FreeSerif"))
#show figure: set block(breakable: true)
#show raw.where(block: true): set text(size: 8pt)
#show raw.where(block: true): it => block(
  width: 100%,
  inset: 6pt,
  fill: if it.lang != none { luma(245) },
  // Lets a line without spaces wrap.
  { show regex("\S{80}"): part => part + sym.zws; it },
)
// A wide table gets a smaller font.
#show table: it => layout(page => {
  set text(size: 1em * calc.max(0.35, calc.min(1, 0.95 * page.width / calc.max(1pt, measure(it).width))))
  it
})
#set table(inset: 0.4em)
