package io.ottla.testkit.stability;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.annotation.processing.AbstractProcessor;
import javax.annotation.processing.RoundEnvironment;
import javax.annotation.processing.SupportedAnnotationTypes;
import javax.lang.model.SourceVersion;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.element.VariableElement;
import javax.lang.model.util.ElementFilter;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** Reads the stable types of Java sources, as an annotation processor. Single use. */
@SupportedAnnotationTypes("*")
public final class JavaSurface extends AbstractProcessor {
  private final Surface surface;
  private final List<String> unstableTypes = new ArrayList<>();

  private JavaSurface(Surface surface) {
    this.surface = surface;
  }

  /** Adds the types of sources whose dependencies are on the class path. Compiles nothing. */
  public static void addTo(Surface surface, List<Path> sources) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    JavaSurface processor = new JavaSurface(surface);
    try (var files = compiler.getStandardFileManager(null, Locale.ROOT, UTF_8)) {
      var units = files.getJavaFileObjectsFromPaths(sources);
      var task = compiler.getTask(null, files, null, List.of("-proc:only"), null, units);
      task.setProcessors(List.of(processor));
      if (!task.call()) {
        surface.addError("the Java sources have errors");
      }
    }
    surface.rejectUsesOf("java", processor.unstableTypes);
  }

  @Override
  public SourceVersion getSupportedSourceVersion() {
    return SourceVersion.latestSupported();
  }

  @Override
  public boolean process(Set<? extends TypeElement> annotations, RoundEnvironment round) {
    for (TypeElement type : ElementFilter.typesIn(round.getRootElements())) {
      if (isVisible(type) && surface.declare("java " + type, level(type))) {
        addType(type);
      } else {
        unstableTypes.add(type.toString());
      }
    }
    return false;
  }

  private void addType(TypeElement type) {
    String subject = "java " + type;
    surface.guarantee(subject, "is the " + type.getKind() + " " + type.asType());
    processingEnv
        .getTypeUtils()
        .directSupertypes(type.asType())
        .forEach(parent -> surface.guarantee(subject, "extends " + parent));
    boolean isOpen = !has(type, Modifier.FINAL) && !has(type, Modifier.SEALED);
    if (isOpen) {
      surface.guarantee(subject, "can be extended");
    }
    for (Element member : type.getEnclosedElements()) {
      if (isOpen && member instanceof ExecutableElement method && has(method, Modifier.ABSTRACT)) {
        surface.require(subject, "an implementation of " + signature(method));
      }
      if (isVisible(member) && member.getKind() != ElementKind.RECORD_COMPONENT) {
        addMember(subject, member);
      }
    }
  }

  private void addMember(String type, Element member) {
    String subject =
        type
            + "."
            + (member instanceof ExecutableElement method
                ? signature(method)
                : member.getSimpleName());
    if (!surface.declarePart(subject, level(member))) {
      return;
    }
    surface.guarantee(subject, has(member, Modifier.STATIC) ? "is static" : "is not static");
    switch (member) {
      case TypeElement nested -> addType(nested);
      case ExecutableElement method -> {
        surface.guarantee(subject, "returns " + method.getReturnType());
        method.getThrownTypes().forEach(thrown -> surface.require(subject, "handling " + thrown));
        List<? extends VariableElement> parameters = method.getParameters();
        for (int i = 0; i < parameters.size(); i++) {
          if (parameters.get(i).asType().toString().contains("Nullable")) {
            surface.guarantee(subject, "accepts null in parameter " + i);
          }
        }
      }
      default -> surface.guarantee(subject, "is " + member.asType());
    }
  }

  private static String signature(ExecutableElement method) {
    return method.getParameters().stream()
        .map(parameter -> parameter.asType().toString().replaceAll(" ?@[\\w.]+ ", ""))
        .collect(joining(", ", method.getSimpleName() + "(", method.isVarArgs() ? "...)" : ")"));
  }

  private static boolean isVisible(Element element) {
    return has(element, Modifier.PUBLIC) || has(element, Modifier.PROTECTED);
  }

  private static boolean has(Element element, Modifier modifier) {
    return element.getModifiers().contains(modifier);
  }

  private static @Nullable String level(Element element) {
    return element.getAnnotationMirrors().stream()
        .map(annotation -> annotation.getAnnotationType().toString())
        .filter(name -> name.matches("io\\.ottla\\.client\\.(Stable|Experimental|Internal)"))
        .map(name -> name.replaceFirst(".*\\.", "").toLowerCase(Locale.ROOT))
        .findFirst()
        .orElse(null);
  }
}
