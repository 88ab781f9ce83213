topics:
  readings:
    config:
      retention.ms: 30d
  readings-rejected:
  averages:
  alerts:
